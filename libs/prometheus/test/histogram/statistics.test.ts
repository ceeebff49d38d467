import { describe, expect, test } from '@jest/globals';

import { bucketFraction, bucketQuantile } from '../../src/histogram/classic-buckets.ts';
import {
  histogramAverage,
  histogramDeviation,
  histogramFraction,
  histogramQuantile,
} from '../../src/histogram/statistics.ts';
import { buckets, custom, exponential } from './histograms.ts';

describe('the quantile of a native histogram', () => {
  test('is interpolated exponentially within a bucket', () => {
    expect(histogramQuantile(0.5, exponential({ positive: buckets(1, 10) }))).toBeCloseTo(Math.SQRT2, 12);
    expect(histogramQuantile(0.5, exponential({ negative: buckets(1, 10) }))).toBeCloseTo(-Math.SQRT2, 12);
  });

  test('is linear in the zero bucket, which takes the side of the other buckets', () => {
    const zero = { zeroThreshold: 1, zeroCount: 10 };
    expect(histogramQuantile(0.25, exponential(zero))).toBe(-0.5);
    expect(histogramQuantile(0.25, exponential({ ...zero, positive: buckets(1, 10) }))).toBe(0.5);
    expect(histogramQuantile(0.75, exponential({ ...zero, negative: buckets(1, 10) }))).toBe(-0.5);
  });

  test('is linear in custom buckets, and the finite bound in unbounded ones', () => {
    expect(histogramQuantile(0.5, custom([1, 2], 1, 2, 1))).toBe(1.5);
    expect(histogramQuantile(0.1, custom([-1, 2], 1, 2, 1))).toBe(-1);
    expect(histogramQuantile(0.99, custom([1, 2], 1, 2, 1))).toBe(2);
  });

  test('is NaN among NaN observations', () => {
    const histogram = exponential({ positive: buckets(1, 6), count: 10, sum: NaN });
    expect(histogramQuantile(0.7, histogram)).toBeNaN();
    expect(histogramQuantile(0.6, histogram)).toBe(2);
  });

  test.each([
    [-0.1, -Infinity],
    [1.1, Infinity],
    [NaN, NaN],
  ])('at %d is %d', (phi, quantile) => {
    expect(histogramQuantile(phi, custom([1], 1))).toBe(quantile);
    expect(bucketQuantile(phi, [])).toBe(quantile);
  });

  test('is NaN for an empty histogram', () => {
    expect(histogramQuantile(0.5, exponential({}))).toBeNaN();
  });
});

test('histogramFraction excludes NaN observations from every range', () => {
  const histogram = exponential({ positive: buckets(1, 4, 4), count: 16, sum: NaN });
  expect(histogramFraction(-Infinity, Infinity, histogram)).toBe(0.5);
  expect(histogramFraction(2, 9, histogram)).toBe(0.25);
  expect(histogramFraction(9, 2, histogram)).toBe(0);
  expect(histogramFraction(NaN, 2, histogram)).toBeNaN();
});

test('average and deviation', () => {
  const histogram = exponential({ positive: buckets(1, 2), negative: buckets(1, 2), sum: 0 });
  expect(histogramAverage(histogram)).toBe(0);
  expect(histogramDeviation(histogram)).toBeCloseTo(Math.SQRT2, 12);
});

describe('classic buckets', () => {
  const of = (...pairs: readonly (readonly [number, number])[]) =>
    pairs.map(([upperBound, count]) => ({ upperBound, count }));

  test('may be unordered and repeat a bound', () => {
    expect(bucketQuantile(0.5, of([Infinity, 8], [2, 3], [1, 2], [2, 3]))).toBeCloseTo(1.5, 12);
  });

  test('are forced to be monotonic', () => {
    expect(bucketQuantile(0.5, of([1, 4], [2, 2], [4, 8], [Infinity, 6]))).toBe(1);
    expect(bucketQuantile(0.75, of([1, 4], [2, 2], [4, 8], [Infinity, 6]))).toBe(3);
  });

  test.each([
    ['no buckets', of()],
    ['no +Inf bucket', of([1, 1], [2, 2])],
    ['only a +Inf bucket', of([Infinity, 2])],
    ['no observations', of([1, 0], [Infinity, 0])],
  ])('have no quantile with %s', (_, none) => {
    expect(bucketQuantile(0.5, none)).toBeNaN();
  });

  test('with NaN counts give the last finite bound', () => {
    expect(bucketQuantile(0.5, of([1, NaN], [2, NaN], [Infinity, NaN]))).toBe(2);
  });

  test('start at 0 unless the first bound is negative', () => {
    expect(bucketQuantile(0.25, of([1, 2], [Infinity, 4]))).toBe(0.5);
    expect(bucketQuantile(0.25, of([-1, 2], [Infinity, 4]))).toBe(-1);
    expect(bucketFraction(0.5, 9, of([1, 2], [Infinity, 4]))).toBe(0.25);
    expect(bucketFraction(-Infinity, 0, of([-1, 2], [1, 4], [Infinity, 4]))).toBe(0.75);
  });
});
