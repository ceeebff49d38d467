import { useRef, useState } from 'preact/hooks';

import type { Loaded } from '../../live/hooks.ts';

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
