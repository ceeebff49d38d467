import { describe, expect, test } from '@jest/globals';
import {
  bucketFraction,
  bucketQuantile,
  histogramAverage,
  histogramDeviation,
  histogramFraction,
  histogramQuantile,
} from '../../src/histogram/index.ts';
import { buckets, custom, exponential } from './histograms.ts';

describe('the quantile of a native histogram', () => {
  test('is between the bounds of its bucket as the next finer buckets would have it', () => {
    expect(histogramQuantile(0.5, exponential({ positive: buckets(1, 10) }))).toBeCloseTo(Math.SQRT2, 12);
    expect(histogramQuantile(0.5, exponential({ negative: buckets(1, 10) }))).toBeCloseTo(-Math.SQRT2, 12);
  });

  test('is evenly spread in the zero bucket, which is on the side of all others', () => {
    const zero = { zeroThreshold: 1, zeroCount: 10 };
    expect(histogramQuantile(0.25, exponential(zero))).toBe(-0.5);
    expect(histogramQuantile(0.25, exponential({ ...zero, positive: buckets(1, 10) }))).toBe(0.5);
    expect(histogramQuantile(0.75, exponential({ ...zero, negative: buckets(1, 10) }))).toBe(-0.5);
  });

  test('is evenly spread in custom buckets, and a bound where a bucket has only one', () => {
    expect(histogramQuantile(0.5, custom([1, 2], 1, 2, 1))).toBe(1.5);
    expect(histogramQuantile(0.1, custom([-1, 2], 1, 2, 1))).toBe(-1);
    expect(histogramQuantile(0.99, custom([1, 2], 1, 2, 1))).toBe(2);
  });

  test('is not a number among observations that are none', () => {
    const histogram = exponential({ positive: buckets(1, 6), count: 10, sum: NaN });
    expect(histogramQuantile(0.7, histogram)).toBeNaN();
    expect(histogramQuantile(0.6, histogram)).toBe(2);
  });

  test.each([
    [-0.1, -Infinity],
    [1.1, Infinity],
    [NaN, NaN],
  ])('of %d is %d', (phi, quantile) => {
    expect(histogramQuantile(phi, custom([1], 1))).toBe(quantile);
    expect(bucketQuantile(phi, [])).toBe(quantile);
  });

  test('of nothing is not a number', () => {
    expect(histogramQuantile(0.5, exponential({}))).toBeNaN();
  });
});

test('the part of observations between two values leaves out those that are no numbers', () => {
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

  test('may come in any order, and one bound in several notations', () => {
    expect(bucketQuantile(0.5, of([Infinity, 8], [2, 3], [1, 2], [2, 3]))).toBeCloseTo(1.5, 12);
  });

  test('that fall are held at the highest count before', () => {
    expect(bucketQuantile(0.5, of([1, 4], [2, 2], [4, 8], [Infinity, 6]))).toBe(1);
    expect(bucketQuantile(0.75, of([1, 4], [2, 2], [4, 8], [Infinity, 6]))).toBe(3);
  });

  test.each([
    ['no buckets', of()],
    ['no bucket for all', of([1, 1], [2, 2])],
    ['a bucket for all alone', of([Infinity, 2])],
    ['no observations', of([1, 0], [Infinity, 0])],
  ])('have no quantile with %s', (_, none) => {
    expect(bucketQuantile(0.5, none)).toBeNaN();
  });

  test('whose counts are no numbers give the last bound', () => {
    expect(bucketQuantile(0.5, of([1, NaN], [2, NaN], [Infinity, NaN]))).toBe(2);
  });

  test('begin at 0, or end at their bound where that is below', () => {
    expect(bucketQuantile(0.25, of([1, 2], [Infinity, 4]))).toBe(0.5);
    expect(bucketQuantile(0.25, of([-1, 2], [Infinity, 4]))).toBe(-1);
    expect(bucketFraction(0.5, 9, of([1, 2], [Infinity, 4]))).toBe(0.25);
    expect(bucketFraction(-Infinity, 0, of([-1, 2], [1, 4], [Infinity, 4]))).toBe(0.75);
  });
});
