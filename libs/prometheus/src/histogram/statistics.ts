import { type FloatHistogram, hasCustomBuckets } from './float-histogram.ts';
import { observationsBelow } from './interpolate.ts';
import { type Bucket, orderedBuckets } from './ordered-buckets.ts';
import { spreadOf } from './quantile.ts';

/** Implements `histogram_avg`, which is NaN for an empty histogram. */
export function histogramAverage({ sum, count }: FloatHistogram): number {
  return sum / count;
}

/** Implements `histogram_stdvar`, assuming that observations lie in the middle of their bucket. */
export function histogramVariance(histogram: FloatHistogram): number {
  const average = histogramAverage(histogram);
  let squares = 0;
  for (const bucket of orderedBuckets(histogram)) {
    if (bucket.count !== 0) squares += bucket.count * (middleOf(bucket, hasCustomBuckets(histogram)) - average) ** 2;
  }
  return squares / histogram.count;
}

/** Implements `histogram_stddev`. */
export function histogramDeviation(histogram: FloatHistogram): number {
  return Math.sqrt(histogramVariance(histogram));
}

/** Implements `histogram_fraction`. NaN observations are in no range but count towards the total. */
export function histogramFraction(lower: number, upper: number, histogram: FloatHistogram): number {
  if (histogram.count === 0 || Number.isNaN(lower) || Number.isNaN(upper)) return NaN;
  if (lower >= upper) return 0;
  const buckets = orderedBuckets(histogram).map((bucket) => (hasCustomBuckets(histogram) ? fromZero(bucket) : bucket));
  const inBuckets = Number.isNaN(histogram.sum)
    ? buckets.reduce((total, { count }) => total + count, 0)
    : histogram.count;
  const below = (value: number): number => {
    const observations = observationsBelow(value, buckets, (bucket) => spreadOf(histogram, bucket));
    return Math.min(inBuckets, observations);
  };
  return (below(upper) - below(lower)) / histogram.count;
}

/** A custom bucket that contains 0 is assumed to start at 0. */
function fromZero(bucket: Bucket): Bucket {
  return bucket.lower <= 0 && bucket.upper >= 0 ? { ...bucket, lower: 0 } : bucket;
}

function middleOf({ lower, upper }: Bucket, isCustom: boolean): number {
  if (isCustom) return (lower + upper) / 2;
  if (lower <= 0 && upper >= 0) return 0;
  return Math.sign(upper) * Math.sqrt(lower * upper);
}
