import { describe, expect, test } from '@jest/globals';

import { completeUntil, type Samples, scrapeTimes, seriesKey, within } from '../../data/samples.ts';
import { compare, NO_DIFFERENCE } from '../../judge/compare.ts';

const up = seriesKey({ __name__: 'up', job: 'node' });
const samples = (...values: readonly (readonly [timestampMs: number, value: number])[]): Samples =>
  new Map([[up, values.map(([timestampMs, value]) => ({ timestampMs, value }))]]);

test('a copy is complete up to its slowest live series', () => {
  const series = (...timesMs: readonly number[]) => timesMs.map((timestampMs) => ({ timestampMs, value: 1 }));
  const copy = new Map([
    ['a', series(1000, 60_000)],
    ['b', series(49_000, 2000)],
    ['ended', series(3000)],
  ]);
  expect(completeUntil(copy)).toBe(49_000);
  expect(completeUntil(new Map())).toBe(0);
});

describe('comparing copies', () => {
  test('the order of samples does not matter', () => {
    expect(compare(samples([1, 1], [2, NaN]), samples([2, NaN], [1, 1]))).toEqual(NO_DIFFERENCE);
  });

  test('a missing sample is reported', () => {
    expect(compare(samples([1, 1]), samples([1, 1], [2, 1])).missing).toEqual([`${up} at 2`]);
    expect(compare(new Map(), samples([1, 1])).missing).toEqual([`${up} at 1`]);
  });

  test('an extra sample is reported', () => {
    expect(compare(samples([1, 1], [2, 1]), samples([1, 1])).unexpected).toEqual([`${up} at 2`]);
  });

  test('a duplicate timestamp is reported regardless of its value', () => {
    expect(compare(samples([1, 1], [1, 1]), samples([1, 1]))).toEqual({ ...NO_DIFFERENCE, twice: [`${up} at 1`] });
    expect(compare(samples([1, 1], [1, 2]), samples([1, 1])).twice).toEqual([`${up} at 1`]);
  });

  test('values must match bit for bit', () => {
    expect(compare(samples([1, 0.1 + 0.2]), samples([1, 0.3])).otherValue).toHaveLength(1);
    expect(compare(samples([1, -0]), samples([1, 0])).otherValue).toHaveLength(1);
  });

  test('many differences are reported as a few examples and a count', () => {
    const many = Array.from({ length: 100 }, (_, index) => [index, 1] as const);
    expect(compare(samples(...many), new Map()).unexpected).toHaveLength(6);
  });

  test('a span includes both ends and omits empty series', () => {
    const span = within(samples([1, 1], [2, 1], [3, 1], [4, 1]), { fromMs: 2, toMs: 3 });
    expect(scrapeTimes(span)).toEqual([2, 3]);
    expect(within(span, { fromMs: 7, toMs: 8 }).size).toBe(0);
  });

  test('a series is the same with and without external labels, in any order of labels', () => {
    expect(seriesKey({ job: 'node', cluster: 'x', __replica__: 'a', __name__: 'up' })).toBe(up);
    expect(seriesKey({ job: 'other', __name__: 'up' })).not.toBe(up);
  });
});
