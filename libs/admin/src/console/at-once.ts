import { Refused } from '../refused.ts';

/** Runs the work, or refuses it if too much is running. */
type Limited = <T>(work: () => Promise<T>) => Promise<T>;

/** Bounds costly work. A caller over the bound is refused instead of queued, because pages ask again by themselves. */
export function atOnce(max: number, refusal: string, status = 503): Limited {
  let running = 0;
  return async (work) => {
    if (running >= max) throw new Refused(status, refusal);
    running++;
    try {
      return await work();
    } finally {
      running--;
    }
  };
}
