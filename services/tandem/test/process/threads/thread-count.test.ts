import { expect, test } from '@jest/globals';

import { LOOK_MS, ThreadCount } from '../../../src/process/threads/thread-count.ts';

/** Work in cores: that of receiving, and that of each partition. */
interface Work {
  readonly seconds: number;
  readonly ingest: number;
  readonly partitions: readonly number[];
  /** What the machine gives the process. */
  readonly cores?: number;
}

/** Returns each number of threads that a process goes through. */
function threadsThrough(most: number, ...phases: readonly Work[]): number[] {
  const count = new ThreadCount(most);
  const history = [1];
  for (const { seconds, ingest, partitions, cores = Infinity } of phases) {
    for (let ms = 0; ms < seconds * 1000; ms += LOOK_MS) {
      const threads = history.at(-1) ?? 1;
      const holders = Math.max(1, threads - 1);
      const work = Array.from({ length: threads }, (_, thread) =>
        partitions.reduce(
          (sum, share, at) => sum + (threads - holders + (at % holders) === thread ? share : 0),
          thread === 0 ? ingest : 0,
        ),
      );
      const busy = work.map((share) => Math.min(1, share));
      const wanted = count.wanted({
        busy,
        holders,
        cores: Math.min(
          cores,
          busy.reduce((a, b) => a + b),
        ),
      });
      if (wanted !== threads) history.push(wanted);
    }
  }
  return history;
}

const even = (total: number): number[] => Array.from({ length: 12 }, () => total / 12);
const SMALL: Work = { seconds: 3600, ingest: 0.1, partitions: even(0.1) };
const LARGE: Work = { seconds: 3600, ingest: 0.8, partitions: even(2) };

test.each<[string, number, readonly Work[], readonly number[]]>([
  ['a small installation stays at one', 8, [SMALL], [1]],
  ['so it does through a short burst', 8, [SMALL, { ...LARGE, seconds: 4 }, SMALL], [1]],
  ['a large one takes as many as it needs', 8, [LARGE], [1, 2, 3, 4]],
  ['but no more than there are cores', 2, [LARGE], [1, 2]],
  ['they end after a backlog', 8, [{ ...LARGE, seconds: 60 }, SMALL], [1, 2, 3, 4, 3, 2, 1]],
  ['a load at the threshold does not swing', 8, [{ ...SMALL, ingest: 0.01, partitions: even(0.81) }], [1, 2, 3]],
  ['nor does one large partition', 8, [{ ...SMALL, ingest: 0.5, partitions: [1] }], [1, 2, 3]],
  ['a machine that has no core to spare gets none', 8, [{ ...LARGE, cores: 0.4 }], [1]],
])('threads: %s', (_, most, phases, expected) => {
  expect(threadsThrough(most, ...phases)).toEqual(expected);
});
