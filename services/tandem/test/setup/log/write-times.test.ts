import { expect, test } from '@jest/globals';

import { WriteTimes } from '../../../src/setup/log/write-times.ts';

const slow = (count: number): number[] => Array.from({ length: count }, () => 300);

test.each<[string, readonly number[], number, number | undefined]>([
  ['is unknown after nine writes', slow(9), 0, undefined],
  ['is known after ten', slow(10), 60_000, 300],
  ['is forgotten after a minute', slow(10), 60_001, undefined],
  ['is that of its quickest write', [2, ...slow(99)], 0, 2],
  ['rises after a hundred slow writes', [2, ...slow(100)], 0, 300],
])('the time that a broker takes %s', (_, durationsMs, nowMs, expected) => {
  const times = new WriteTimes();
  times.note('other:9092', { atMs: 0, durationMs: 1 });
  for (const durationMs of durationsMs) times.note('kafka:9092', { atMs: 0, durationMs });
  expect(times.quickestMs(nowMs).get('kafka:9092')).toBe(expected);
});
