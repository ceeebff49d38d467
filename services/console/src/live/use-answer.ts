import type { Views } from '@tandem/api';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { queryText } from './address.ts';
import { ask, type Loaded } from './hooks.ts';

/**
 * Asks for a view whenever its query changes, and again after `repeatMs` if that is given. Unlike with `useView`, the
 * query may be of any length. While it is null, nothing is asked.
 */
export function useAnswer<Name extends keyof Views>(
  name: Name,
  query: Views[Name]['query'] | null,
  repeatMs?: number,
): Loaded<Views[Name]['result']> {
  const [answer, setAnswer] = useState<Loaded<Views[Name]['result']>>({});
  useLayoutEffect(() => {
    if (query === null) return undefined;
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const load = async (): Promise<void> => {
      const loaded = await ask(name, query);
      if (!isWanted) return;
      setAnswer(loaded);
      if (repeatMs !== undefined) timer = setTimeout(() => void load(), repeatMs);
    };
    void load();
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [query && name + queryText(query)]);
  return answer;
}

/** Keeps the answer to the latest question. It is undefined before the first, and empty while one is on its way. */
export function useLatest<Result>(): readonly [Loaded<Result> | undefined, (asked: Promise<Loaded<Result>>) => void] {
  const [answer, setAnswer] = useState<Loaded<Result>>();
  const latest = useRef<unknown>(null);
  const expect = (asked: Promise<Loaded<Result>>): void => {
    latest.current = asked;
    setAnswer({});
    void asked.then((outcome) => latest.current === asked && setAnswer(outcome));
  };
  return [answer, expect];
}
