import { combineBuckets, filterBuckets, type Operation } from './buckets.ts';
import {
  type Buckets,
  type FloatHistogram,
  hasCustomBuckets,
  type Incompatible,
  NO_BUCKETS,
  type ResetHint,
} from './float-histogram.ts';
import { commonLayout, inLayout } from './layout.ts';

/** Implements PromQL's `+`. Different layouts are reduced to the finest common one. */
export function add(a: FloatHistogram, b: FloatHistogram): FloatHistogram | Incompatible {
  return combine(a, b, (countA, countB) => countA + countB);
}

/** Implements PromQL's `-`. The result is always a gauge. */
export function subtract(a: FloatHistogram, b: FloatHistogram): FloatHistogram | Incompatible {
  const difference = combine(a, b, (countA, countB) => countA - countB);
  return difference === 'incompatible' ? difference : { ...difference, resetHint: 'gauge' };
}

/** Implements PromQL's `*` on all counts and the sum. A negative factor gives a gauge. */
export function multiply(histogram: FloatHistogram, factor: number): FloatHistogram {
  return scale(histogram, (count) => count * factor, factor);
}

/** Implements PromQL's `/` on all counts and the sum. Division by 0 removes all buckets. */
export function divide(histogram: FloatHistogram, divisor: number): FloatHistogram {
  const quotient = scale(histogram, (count) => count / divisor, divisor);
  return divisor === 0 ? { ...quotient, positive: NO_BUCKETS, negative: NO_BUCKETS } : quotient;
}

/** Removes empty buckets. */
export function compact(histogram: FloatHistogram): FloatHistogram {
  const positive = filterBuckets(histogram.positive, (_, count) => count !== 0);
  const negative = filterBuckets(histogram.negative, (_, count) => count !== 0);
  return positive === histogram.positive && negative === histogram.negative
    ? histogram
    : { ...histogram, positive, negative };
}

/** Applies an operation to the counts and sums of two histograms in their common layout. */
export function combine(a: FloatHistogram, b: FloatHistogram, operation: Operation): FloatHistogram | Incompatible {
  const layout = commonLayout(a, b);
  if (layout === 'incompatible') return layout;
  const [left, right] = [inLayout(a, layout), inLayout(b, layout)];
  return {
    schema: layout.schema,
    zeroThreshold: layout.zeroThreshold,
    customBounds: layout.customBounds,
    zeroCount: operation(left.zeroCount, right.zeroCount),
    count: operation(left.count, right.count),
    sum: operation(left.sum, right.sum),
    positive: combineBuckets(left.positive, right.positive, operation),
    negative: combineBuckets(left.negative, right.negative, operation),
    resetHint: commonHint(a.resetHint, b.resetHint),
  };
}

function commonHint(a: ResetHint, b: ResetHint): ResetHint {
  if (a === b) return a;
  return a === 'gauge' || b === 'gauge' ? 'gauge' : 'unknown';
}

function scale(histogram: FloatHistogram, operation: (count: number) => number, by: number): FloatHistogram {
  const side = ({ indexes, counts }: Buckets): Buckets => ({ indexes, counts: counts.map(operation) });
  return {
    ...histogram,
    // Custom buckets have no zero bucket, so its count must not become 0/0.
    zeroCount: hasCustomBuckets(histogram) ? 0 : operation(histogram.zeroCount),
    count: operation(histogram.count),
    sum: operation(histogram.sum),
    positive: side(histogram.positive),
    negative: side(histogram.negative),
    resetHint: by < 0 ? 'gauge' : histogram.resetHint,
  };
}
