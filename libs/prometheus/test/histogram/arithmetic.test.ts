import { describe, expect, test } from '@jest/globals';

import { add, compact, divide, multiply, subtract } from '../../src/histogram/arithmetic.ts';
import type { FloatHistogram } from '../../src/histogram/float-histogram.ts';
import { reduceSchema } from '../../src/histogram/layout.ts';
import { buckets, custom, exponential } from './histograms.ts';

function compacted(result: FloatHistogram | 'incompatible'): FloatHistogram | 'incompatible' {
  return result === 'incompatible' ? result : compact(result);
}

describe('histograms are added', () => {
  test('bucket by bucket, on both sides, and in the zero bucket', () => {
    const a = exponential({ zeroCount: 1, positive: buckets(0, 1, 2), negative: buckets(3, 5), sum: 4 });
    const b = exponential({ zeroCount: 2, positive: buckets(1, 3, 4), sum: 0.5 });
    expect(add(a, b)).toEqual(
      exponential({ zeroCount: 3, positive: buckets(0, 1, 5, 4), negative: buckets(3, 5), sum: 4.5 }),
    );
  });

  test('at the lower resolution of the two', () => {
    const fine = exponential({ schema: 1, positive: buckets(-1, 1, 2, 4, 8) });
    expect(add(fine, exponential({ positive: buckets(1, 16) }))).toEqual(exponential({ positive: buckets(0, 3, 28) }));
  });

  test('with the wider zero bucket, extended so that it splits no populated bucket', () => {
    const narrow = exponential({ zeroThreshold: 0.1, zeroCount: 1, positive: buckets(-1, 2, 4, 8) });
    const wide = exponential({ zeroThreshold: 0.7, zeroCount: 16, negative: buckets(2, 32) });
    const expected = exponential({
      zeroThreshold: 1,
      zeroCount: 23,
      positive: buckets(1, 8),
      negative: buckets(2, 32),
    });
    expect(add(narrow, wide)).toEqual(expected);
    expect(add(wide, narrow)).toEqual(expected);
  });

  test('without counting twice where the zero bucket ends within a bucket of the coarser one', () => {
    const coarse = exponential({ zeroThreshold: 0.3, zeroCount: 1, positive: buckets(1, 1) });
    const fine = exponential({ schema: 2, zeroThreshold: 0.001, positive: buckets(-7, 1, 1, 0, 1) });
    const sum = add(coarse, fine);
    expect(sum).toEqual(add(fine, coarse));
    expect(sum).toMatchObject({ count: 5, zeroCount: 3, positive: { indexes: [-1, 1], counts: [1, 1] } });
  });

  test('using their shared custom bounds', () => {
    expect(add(custom([1, 2, 3], 1, 2, 3), custom([1, 3, 4], 1, 2, 3, 4))).toEqual(custom([1, 3], 2, 7, 7));
    expect(add(custom([1], 1, 2), custom([2], 3, 4))).toEqual(custom([], 10));
  });

  test('unless they mix custom and exponential buckets', () => {
    expect(add(custom([1], 1), exponential({}))).toBe('incompatible');
    expect(subtract(exponential({}), custom([1], 1))).toBe('incompatible');
  });
});

test.each([
  ['gauge', 'reset', 'gauge'],
  ['unknown', 'reset', 'unknown'],
  ['reset', 'not-reset', 'unknown'],
  ['not-reset', 'not-reset', 'not-reset'],
] as const)('a sum of %s and %s is %s', (a, b, hint) => {
  expect(add(exponential({ resetHint: a }), exponential({ resetHint: b }))).toMatchObject({ resetHint: hint });
  expect(add(exponential({ resetHint: b }), exponential({ resetHint: a }))).toMatchObject({ resetHint: hint });
});

test('a difference is a gauge and may be negative', () => {
  const difference = subtract(exponential({ positive: buckets(0, 1, 2) }), exponential({ positive: buckets(0, 3, 2) }));
  expect(compacted(difference)).toEqual(exponential({ positive: buckets(0, -2), resetHint: 'gauge' }));
});

test('multiplied by a negative factor, a counter becomes a gauge', () => {
  const histogram = exponential({ zeroCount: 1, positive: buckets(0, 2), sum: 3 });
  expect(multiply(histogram, 2)).toEqual(exponential({ zeroCount: 2, positive: buckets(0, 4), sum: 6 }));
  expect(multiply(histogram, -1)).toMatchObject({ count: -3, resetHint: 'gauge' });
});

test('divided by 0, a histogram has no buckets', () => {
  expect(divide(exponential({ positive: buckets(0, 2), sum: -1 }), 0)).toMatchObject({
    count: Infinity,
    sum: -Infinity,
    positive: { indexes: [], counts: [] },
  });
});

test('the resolution is lowered, never raised', () => {
  const histogram = exponential({ schema: 2, positive: buckets(-4, 1, 2, 4, 8, 16, 32) });
  expect(reduceSchema(histogram, 0)).toEqual(exponential({ positive: buckets(-1, 1, 30, 32) }));
  expect(reduceSchema(histogram, 3)).toBe(histogram);
});
