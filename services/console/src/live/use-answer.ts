import type { Views } from '@tandem/api';
import { useLayoutEffect, useState } from 'preact/hooks';

import { queryText } from './address.ts';
import { ask, type Loaded } from './hooks.ts';

/**
 * Asks for a view whenever its query changes, and again after `repeatMs` if that is given. Unlike with `useView`, the
 * query may be of any length.
 */
export function useAnswer<Name extends keyof Views>(
  name: Name,
  query: Views[Name]['query'],
  repeatMs?: number,
): Loaded<Views[Name]['result']> {
  const [answer, setAnswer] = useState<Loaded<Views[Name]['result']>>({});
  useLayoutEffect(() => {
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
  }, [name + queryText(query)]);
  return answer;
}
