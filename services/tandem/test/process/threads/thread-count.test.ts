import { expect, test } from '@jest/globals';

import { LOOK_MS, ThreadCount } from '../../../src/process/threads/thread-count.ts';

/** Work in cores: that of receiving, and that of each partition. */
interface Work {
  readonly seconds: number;
  readonly ingest: number;
  readonly partitions: readonly number[];
  /** What the machine gives the process. */
  readonly cores?: number;
  readonly isRebuilding?: boolean;
  readonly hasRoom?: boolean;
  /** The delay of each consumer, so many seconds into the phase. */
  readonly delays?: (second: number) => Record<string, number>;
}

/** Returns each number of threads that a process goes through. */
function threadsThrough(most: number, ...phases: readonly Work[]): number[] {
  const count = new ThreadCount(most);
  const history = [1];
  for (const { seconds, ingest, partitions, cores = Infinity, delays, hasRoom, isRebuilding = false } of phases) {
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
      const load = {
        busy,
        holders,
        cores: Math.min(
          cores,
          busy.reduce((a, b) => a + b),
        ),
      };
      const wanted = count.wanted(
        load,
        isRebuilding ? 'rebuilding' : new Map(Object.entries(delays?.(ms / 1000) ?? {})),
        hasRoom,
      );
      if (wanted !== threads) history.push(wanted);
    }
  }
  return history;
}

const even = (total: number): number[] => Array.from({ length: 12 }, () => total / 12);
const SMALL: Work = { seconds: 3600, ingest: 0.1, partitions: even(0.1) };
const LARGE: Work = { seconds: 3600, ingest: 0.8, partitions: even(2) };
const SHORT: Work = { ...LARGE, hasRoom: false };
const REBUILDING: Work = { ...LARGE, seconds: 40, isRebuilding: true };
const behind = (delays: NonNullable<Work['delays']>): Work => ({ ...LARGE, seconds: 100, delays });
const CATCHING_UP = behind((s) => ({ dedup: 200 - 2 * s }));

test.each<[string, number, readonly Work[], readonly number[]]>([
  ['a small installation stays at one', 8, [SMALL], [1]],
  ['so it does through a short burst', 8, [SMALL, { ...LARGE, seconds: 4 }, SMALL], [1]],
  ['a large one takes as many as it needs', 8, [LARGE], [1, 2, 3, 4]],
  ['but no more than there are cores', 2, [LARGE], [1, 2]],
  ['they end after a peak', 8, [{ ...LARGE, seconds: 120 }, SMALL], [1, 2, 3, 4, 3, 2, 1]],
  ['a load at the threshold does not swing', 8, [{ ...SMALL, ingest: 0.01, partitions: even(0.81) }], [1, 2, 3]],
  ['nor does one large partition', 8, [{ ...SMALL, ingest: 0.5, partitions: [1] }], [1, 2, 3]],
  ['none starts while memory is short, or soon after', 2, [SHORT, { ...LARGE, seconds: 300 }], [1]],
  ['but one does once there has been room for long', 2, [SHORT, { ...LARGE, seconds: 340 }], [1, 2]],
  ['a restart that catches up gets none', 2, [REBUILDING, CATCHING_UP, SMALL], [1]],
  ['nor does a store that catches up beside a dead one', 2, [behind((s) => ({ dead: 9 * s, back: 100 - s }))], [1]],
  ['nor a backlog that shrinks by a fifth of the time', 2, [behind((s) => ({ dedup: 100 - s / 5 }))], [1]],
  ['one that shrinks by a tenth does', 2, [behind((s) => ({ dedup: 100 - s / 10 }))], [1, 2]],
  ['so does one that grows and swings', 2, [behind((s) => ({ dedup: s / 5 + (s % 15) }))], [1, 2]],
  ['and a load that stays high after a backlog', 2, [CATCHING_UP, LARGE], [1, 2]],
  ['a machine that has no core to spare gets none', 8, [{ ...LARGE, cores: 0.4 }], [1]],
])('threads: %s', (_, most, phases, expected) => {
  expect(threadsThrough(most, ...phases)).toEqual(expected);
});
