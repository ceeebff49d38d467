import { expect, test } from '@jest/globals';

import { expectedPauseMs, usualPauseMs, withPause } from '../../src/election/pauses.ts';

/** Returns what is kept of a sender that makes these pauses, in seconds. */
function kept(pauses: readonly number[]): readonly number[] {
  let pausesMs: readonly number[] = [];
  let nowMs = 0;
  for (const seconds of pauses) {
    const beforeMs = nowMs;
    nowMs += seconds * 1000;
    pausesMs = withPause(pausesMs, { beforeMs, nowMs, advanceMs: seconds * 1000 });
  }
  return pausesMs;
}

const repeated = (times: number, ...pauses: readonly number[]): readonly number[] =>
  Array.from({ length: times }, () => pauses).flat();

test.each<[number | undefined, string, readonly number[]]>([
  [undefined, 'has sent in seven windows', repeated(7, 15)],
  [15, 'has sent in eight', repeated(8, 15)],
  [55, 'scrapes two targets in each minute', repeated(10, 5, 55)],
  [170, 'scrapes two targets in five minutes', repeated(5, 130, 170)],
  [300, 'has sent three times in ten minutes', [300, 300]],
  [15, 'has since been down again and again', [...repeated(8, 15), ...repeated(5, 105, 15, 15)]],
  [60, 'sends once a minute and has missed a scrape', [...repeated(6, 60), 120, 60]],
  [15, 'has only just become slow', [...repeated(60, 15), ...repeated(12, 60)]],
  [60, 'has been slow for a quarter of an hour', [...repeated(60, 15), ...repeated(15, 60)]],
  [15, 'was away for hours', [...repeated(8, 15), 7200]],
])('the usual pause is %s s if a sender %s', (seconds, _name, pauses) => {
  expect(usualPauseMs(kept(pauses))).toBe(seconds === undefined ? undefined : seconds * 1000);
});

test('a new sender is expected to repeat its longest pause', () => {
  expect([expectedPauseMs([]), expectedPauseMs(kept([5, 55, 5]))]).toEqual([0, 55_000]);
});

test('a sender that waited for Tandem has not paused', () => {
  expect(withPause([], { beforeMs: 0, nowMs: 200_000, advanceMs: 15_000 })).toEqual([20_000]);
});
