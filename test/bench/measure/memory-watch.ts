import { delay } from '@tandem/testing';
import { anonymousMemoryOf } from './process-usage.ts';
import { spreadOf } from './statistics.ts';

const LOOK_MS = 1000;

/** Looks at the anonymous memory of a process each second until it is told to end, and tells what it saw, bytes. */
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
  // Told to whoever asks for the end: where the process has ended before, that is not what went wrong.
  watching.catch(() => undefined);
  return {
    end: () => {
      over.abort();
      return watching;
    },
  };
}

/**
 * The medians of the fifths of a series of measurements, in their order: how it went over time.
 *
 * @throws {RangeError} when there are less than five
 */
export function fifthsOf(values: readonly number[]): readonly number[] {
  const border = (fifth: number): number => Math.round((values.length * fifth) / 5);
  return [0, 1, 2, 3, 4].map((fifth) => spreadOf(values.slice(border(fifth), border(fifth + 1))).median);
}
