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

/** PromQL's `+`. Differing layouts are brought to the finest that both can have. */
export function add(a: FloatHistogram, b: FloatHistogram): FloatHistogram | Incompatible {
  return combine(a, b, (countA, countB) => countA + countB);
}

/** PromQL's `-`: a gauge, whatever the two are. */
export function subtract(a: FloatHistogram, b: FloatHistogram): FloatHistogram | Incompatible {
  const difference = combine(a, b, (countA, countB) => countA - countB);
  return difference === 'incompatible' ? difference : { ...difference, resetHint: 'gauge' };
}

/** PromQL's `*`: every count and the sum; a gauge where the factor is negative. */
export function multiply(histogram: FloatHistogram, factor: number): FloatHistogram {
  return scale(histogram, (count) => count * factor, factor);
}

/** PromQL's `/`: every count and the sum; by 0 nothing is left in the buckets. */
export function divide(histogram: FloatHistogram, divisor: number): FloatHistogram {
  const quotient = scale(histogram, (count) => count / divisor, divisor);
  return divisor === 0 ? { ...quotient, positive: NO_BUCKETS, negative: NO_BUCKETS } : quotient;
}

/** Without the buckets that are listed and empty. */
export function compact(histogram: FloatHistogram): FloatHistogram {
  const positive = filterBuckets(histogram.positive, (_, count) => count !== 0);
  const negative = filterBuckets(histogram.negative, (_, count) => count !== 0);
  return positive === histogram.positive && negative === histogram.negative
    ? histogram
    : { ...histogram, positive, negative };
}

/** An operation on all numbers of two histograms, in the layout that both can have. */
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
    // Custom buckets have no zero bucket, not even one of 0/0 observations.
    zeroCount: hasCustomBuckets(histogram) ? 0 : operation(histogram.zeroCount),
    count: operation(histogram.count),
    sum: operation(histogram.sum),
    positive: side(histogram.positive),
    negative: side(histogram.negative),
    resetHint: by < 0 ? 'gauge' : histogram.resetHint,
  };
}
