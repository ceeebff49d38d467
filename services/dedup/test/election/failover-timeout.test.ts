import { describe, expect, test } from '@jest/globals';

import { ElectionTable } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';
import { elections, recordsOf, type Sender } from './senders.ts';

const LEARNED: ElectionSettings = { ...DEFAULT_ELECTION_SETTINGS, learned: { leastMs: 10_000, mostMs: 120_000 } };
const NAME = { tenant: 'user', clusterId: 'user/c' };

/** Returns the failover timeout, in seconds, after the senders have run. */
function timeoutAfter(senders: readonly Sender[], seconds: number, settings = LEARNED): number {
  const table = new ElectionTable(settings);
  elections(table, recordsOf(senders, seconds));
  const state = table.get(NAME.clusterId);
  if (state === undefined) throw new Error('nobody is elected');
  return (table.failoverTimeoutMs({ ...NAME, state }) ?? NaN) / 1000;
}

const every = (seconds: number, more: Partial<Sender> = {}): readonly Sender[] => [
  { replica: 'a', every: seconds, ...more },
  { replica: 'b', every: seconds, from: seconds / 3 },
];

describe('a pair that sends every 15 s fails over 30 s after the last request of its elected replica', () => {
  /** Returns a replica that runs between each two of these seconds. */
  const running = (replica: string, ...times: readonly number[]): readonly Sender[] =>
    times.flatMap((from, at) => (at % 2 === 0 ? [{ replica, every: 15, from, until: times[at + 1] ?? Infinity }] : []));

  test.each([
    ['that was down twice', [0, 410, 465], [6, 150, 246, 290, 381, 510]],
    ['that is in a crash loop', [0, 410, 465], [6, 30, 96, 120, 186, 210, 276, 300, 381, 510]],
    ['after both were down twice', [0, 150, 240, 290, 375, 410, 465], [6, 150, 246, 290, 381, 510]],
  ])('%s', (_name, a, b) => {
    const records = recordsOf([...running('a', ...a), ...running('b', ...b)], 700);
    expect(elections(new ElectionTable(DEFAULT_ELECTION_SETTINGS), records).slice(1)).toEqual([
      [441, 'b', 'failover'],
      [540, 'a', 'failover'],
    ]);
  });
});

describe('a learned failover timeout', () => {
  test('equals the configured timeout until there is enough data', () => {
    expect(timeoutAfter(every(5), 90)).toBe(30);
    expect(timeoutAfter(every(5), 600, DEFAULT_ELECTION_SETTINGS)).toBe(30);
  });

  test('is twice the elected replica’s longest regular gap between records', () => {
    expect([timeoutAfter(every(7), 600), timeoutAfter(every(15), 600), timeoutAfter(every(30), 900)]).toEqual([
      14, 30, 60,
    ]);
  });

  test('stays between its minimum and maximum', () => {
    const lively = { replica: 'c', every: 1, samples: () => 1 };
    expect(timeoutAfter(every(1), 600)).toBe(10);
    expect(timeoutAfter([...every(100), lively], 7200, { ...LEARNED, failoverTimeoutMs: 110_000 })).toBe(120);
  });

  test('depends on the gaps between bursts, not within them', () => {
    const burst = (replica: string, from: number): readonly Sender[] =>
      [0, 0.1, 0.2, 0.3].map((after) => ({ replica, every: 15, from: from + after }));
    expect(timeoutAfter([...burst('a', 0), ...burst('b', 5)], 600)).toBeCloseTo(2 * 14.7, 3);
  });

  test('ignores a single long gap and pauses of all replicas', () => {
    const pause = (at: number): number => (at > 300 && at < 500 ? 500 - at : 0);
    const senders = every(5).map((sender) => ({ ...sender, jitter: pause }));
    expect(timeoutAfter(senders, 800)).toBeLessThanOrEqual(15);
  });

  test('determines when the failover happens', () => {
    const table = new ElectionTable(LEARNED);
    const results = elections(
      table,
      recordsOf(
        [
          { replica: 'a', every: 2, until: 601 },
          { replica: 'b', every: 2, from: 1 },
        ],
        700,
      ),
    );
    expect(results.slice(1)).toEqual([[611, 'b', 'failover']]);
  });
});
