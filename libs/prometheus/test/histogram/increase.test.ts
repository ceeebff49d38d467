import { describe, expect, test } from '@jest/globals';

import { detectReset, histogramIncrease } from '../../src/histogram/increase.ts';
import { buckets, custom, exponential } from './histograms.ts';

const before = exponential({ zeroThreshold: 0.1, zeroCount: 2, positive: buckets(0, 3, 4), negative: buckets(0, 5) });

describe('a counter was reset', () => {
  test.each([
    ['its count fell', { ...before, count: 13 }],
    ['a bucket fell, though the count grew', { ...before, count: 20, positive: buckets(0, 9, 3) }],
    ['a populated bucket is gone', { ...before, count: 20, negative: buckets(1, 9) }],
    ['the zero bucket fell', { ...before, count: 20, zeroCount: 1 }],
    ['the buckets became finer', { ...before, schema: 1, count: 99 }],
    ['the zero bucket became narrower', { ...before, zeroThreshold: 0.01, count: 99 }],
    ['the zero bucket now ends within a bucket that was populated', { ...before, zeroThreshold: 0.7, count: 99 }],
    ['it has custom buckets now', { ...custom([1], 99), count: 99 }],
    ['its hint says so', { ...before, resetHint: 'reset' as const }],
  ])('when %s', (_, current) => {
    expect(detectReset(current, before)).toBe(true);
  });
});

describe('a counter was not reset', () => {
  test.each([
    ['nothing happened', before],
    ['only its sum fell', { ...before, sum: -5 }],
    [
      'the zero bucket absorbed whole buckets',
      { ...before, zeroThreshold: 1, zeroCount: 10, positive: buckets(1, 4), negative: buckets(0) },
    ],
    ['the buckets became coarser', { ...before, schema: -1, positive: buckets(0, 3, 4) }],
    ['its hint says so', { ...before, count: 0, resetHint: 'not-reset' as const }],
  ])('when %s', (_, current) => {
    expect(detectReset(current, before)).toBe(false);
  });

  test('when the custom bounds changed but no shared bucket decreased', () => {
    expect(detectReset(custom([1, 3, 4], 1, 5, 3, 1), custom([1, 2, 3], 1, 2, 3))).toBe(false);
    expect(detectReset(custom([1, 3, 4], 1, 4, 3, 1), custom([1, 2, 3], 1, 2, 3))).toBe(true);
  });
});

describe('the increase', () => {
  const at = (...counts: readonly number[]) => exponential({ positive: buckets(0, ...counts) });

  test('of a counter includes its value before each reset', () => {
    const increase = histogramIncrease([at(1, 2), at(2, 2), at(1, 1), at(4, 1)], true);
    expect(increase).toEqual(exponential({ positive: buckets(0, 5, 1), resetHint: 'gauge' }));
  });

  test('of a gauge is the difference of its ends', () => {
    const increase = histogramIncrease([at(1, 2), at(9, 9), at(0, 4)], false);
    expect(increase).toEqual(exponential({ positive: buckets(0, -1, 2), resetHint: 'gauge' }));
  });

  test('ignores an incompatible first histogram that is followed by a reset', () => {
    expect(histogramIncrease([at(1), custom([1], 2), custom([1], 5)], true)).toMatchObject({ count: 5 });
    expect(histogramIncrease([at(1), at(2), custom([1], 5)], true)).toBe('incompatible');
    expect(histogramIncrease([at(1), custom([1], 2)], false)).toBe('incompatible');
  });

  test('needs two histograms', () => {
    expect(histogramIncrease([at(1)], true)).toBeUndefined();
    expect(histogramIncrease([], false)).toBeUndefined();
  });
});
