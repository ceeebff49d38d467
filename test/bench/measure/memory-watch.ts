import { delay } from '@tandem/testing';
import { anonymousMemoryOf } from './process-usage.ts';
import { spreadOf } from './statistics.ts';

const LOOK_MS = 1000;

/** Reads a process's anonymous memory in bytes every second until end() is called. */
export function watchMemory(pid: number): { end(): Promise<readonly number[]> } {
  const over = new AbortController();
  const watching = (async (): Promise<readonly number[]> => {
    const seen = [];
    while (!over.signal.aborted) {
      seen.push(await anonymousMemoryOf(pid));
      await delay(LOOK_MS);
    }
    return seen;
  })();
  // A failure is reported by end(), so that it does not hide the reason why the process exited.
  watching.catch(() => undefined);
  return {
    end: () => {
      over.abort();
      return watching;
    },
  };
}

/** Returns the median of each fifth of the values. Throws a RangeError for fewer than five. */
export function fifthsOf(values: readonly number[]): readonly number[] {
  const border = (fifth: number): number => Math.round((values.length * fifth) / 5);
  return [0, 1, 2, 3, 4].map((fifth) => spreadOf(values.slice(border(fifth), border(fifth + 1))).median);
}
