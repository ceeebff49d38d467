// Times are seconds. The interval is 15 s, and the output's last scrape is the elected replica's at 100.
import { describe, expect, test } from '@jest/globals';

import { agreeingSeries } from '../../../src/merge/fill/compare.ts';
import { clashes, pickSamples } from '../../../src/merge/fill/gate.ts';
import type { OfferedSeries, OfferedTarget } from '../../../src/merge/fill/offered.ts';
import { election, SILENCE } from '../../../src/merge/fill/rules.ts';

/** @param offered the standby's values by their times */
function counter(
  last: number | undefined,
  offered: Readonly<Record<number, number>>,
  more: Partial<OfferedSeries> = {},
): OfferedSeries {
  const samples = Object.entries(offered).map(([at, value], offset) => {
    const timestampMs = 1000 * Number(at);
    return { timestampMs, value, isStale: Number.isNaN(value), arrivedMs: timestampMs + 2000, offset, position: 0 };
  });
  const times = { timestampMs: 100_000, valueMs: 100_000, isStale: false, isOfStandby: false };
  const emitted = last === undefined ? undefined : { ...times, value: last };
  return { samples, last: emitted, intervalMs: 15_000, waitingMs: Infinity, isCounter: () => true, ...more };
}

const gauge: typeof counter = (last, offered, more) => counter(last, offered, { isCounter: () => false, ...more });

function targetOf(series: readonly OfferedSeries[], isIncomplete = false): OfferedTarget {
  return { series, isUp: false, othersMs: 100_000, isIncomplete, suppliedMs: Infinity, scrapesMs: () => [] };
}

describe('the counters of a target', () => {
  const same = counter(1000, { 95: 950, 110: 1100 });
  const higher = counter(1000, { 95: 5950, 110: 6100 });
  const young = counter(1000, { 110: 1100 });
  const many = Array.from({ length: 9 }, () => ({ ...same }));

  test.each<readonly [string, readonly OfferedSeries[], number]>([
    ['agree if the last value lies between the standby’s', [same, gauge(1, { 110: 0 })], 2],
    ['differ if the standby’s are higher', [higher, gauge(1, { 110: 0 })], 0],
    ['differ if they are lower', [counter(1000, { 95: 50, 110: 200 })], 0],
    ['differ if they were reset', [counter(1000, { 95: 950, 110: 20 })], 0],
    ['cannot be compared without an earlier value', [young], 0],
    ['cannot be compared with a much later one', [counter(1000, { 95: 50, 200: 1100 })], 0],
    ['vouch for one that is young, and for a new one', [same, young, counter(undefined, { 110: 1 })], 3],
    ['leave out only the one in ten that is apart', [...many, higher], 9],
    ['differ if more are', [...many, higher, { ...higher }], 0],
    ['are not outvoted by constants', [...many.map(() => counter(0, { 95: 0, 110: 0 })), higher], 0],
  ])('%s', (_, series, agreeing) => expect(agreeingSeries(targetOf(series))).toHaveLength(agreeing));

  test.each([
    ['differ if the standby has all along had a series in place of another', { 95: 1, 110: 2 }, true, 0],
    ['agree if it only has one more', { 95: 1, 110: 2 }, false, 2],
    ['agree if one has just replaced the other', { 110: 2 }, true, 2],
  ])('%s', (_, offered, isIncomplete, agreeing) => {
    expect(agreeingSeries(targetOf([same, counter(undefined, offered)], isIncomplete))).toHaveLength(agreeing);
  });
});

test.each([
  ['is of the same scrape', 107, 1070, true, true],
  ['is half an interval later', 107.5, 1075, true, false],
  ['lets a counter dip', 130, 990, true, true],
  ['does so much later', 131, 990, true, false],
  ['shows a reset', 110, 20, true, false],
  ['lowers a gauge', 110, 990, false, false],
])('whether a value clashes with another replica’s if it %s', (_, at, value, isCounter, expected) => {
  const series = { intervalMs: 15_000, isCounter: () => isCounter };
  expect(clashes({ timestampMs: 1000 * at, value }, { valueMs: 100_000, value: 1000 }, series)).toBe(expected);
});

describe('the samples that are added', () => {
  const future = gauge(1, { 110: 1 }).samples.map((sample) => ({ ...sample, arrivedMs: 99_000 }));

  test.each<readonly [string, readonly OfferedSeries[], readonly (readonly number[])[]]>([
    ['begin half an interval after the last', [gauge(1, { 90: 1, 105: 1, 120: 1, 135: 1 })], [[120, 135]]],
    ['stop at a hole', [gauge(1, { 110: 1, 140: 1, 155: 1 })], [[110]]],
    ['stop at a failed scrape', [gauge(1, { 110: 1, 125: NaN, 140: 1 })], [[110]]],
    ['stop before samples that wait', [gauge(1, { 110: 1, 125: 1 }, { waitingMs: 125_000 })], [[110]]],
    ['have no timestamp from the future', [gauge(1, {}, { samples: future })], [[]]],
    ['need an interval', [gauge(1, { 110: 1 }, { intervalMs: NaN })], [[]]],
    [
      'replace one series with another in one scrape',
      [gauge(1, { 105: 1, 120: 1 }), gauge(1, { 105: NaN }), gauge(undefined, { 105: 1, 120: 1 })],
      [[120], [105], [105, 120]],
    ],
    [
      'include nothing from before the last scrape',
      [gauge(1, { 110: 1 }), gauge(undefined, { 95: 1, 110: 1 })],
      [[110], [110]],
    ],
  ])('%s', (_, series, expected) => {
    const picked = pickSamples(targetOf(series), series, SILENCE);
    expect(picked.map((samples) => samples.map(({ timestampMs }) => timestampMs / 1000))).toEqual(expected);
  });

  test('include no new series while the standby lacks one that nothing ends', () => {
    const series = [gauge(1, { 110: 1 }), gauge(undefined, { 110: 1 })];
    expect(pickSamples(targetOf(series, true), series, SILENCE).map(({ length }) => length)).toEqual([1, 0]);
  });

  test('skip the dip of a counter at an election', () => {
    const series = [counter(1000, { 110: 990, 125: 1140 })];
    expect(pickSamples(targetOf(series), series, election(false))).toEqual([
      [expect.objectContaining({ value: 1140 })],
    ]);
  });
});
