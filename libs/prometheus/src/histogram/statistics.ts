import { type Bucket, orderedBuckets } from './buckets.ts';
import { type FloatHistogram, hasCustomBuckets } from './float-histogram.ts';
import { type Interpolation, observationsBelow, outOfRangeQuantile, valueAt } from './interpolate.ts';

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
    const observations = observationsBelow(value, buckets, (bucket) => interpolationOf(histogram, bucket));
    return Math.min(inBuckets, observations);
  };
  return (below(upper) - below(lower)) / histogram.count;
}

/** The first custom bucket is assumed to start at 0, if it ends above that. */
function fromZero(bucket: Bucket): Bucket {
  return bucket.lower === -Infinity && bucket.upper > 0 ? { ...bucket, lower: 0 } : bucket;
}

function middleOf({ lower, upper }: Bucket, isCustom: boolean): number {
  if (isCustom) return (lower + upper) / 2;
  if (lower <= 0 && upper >= 0) return 0;
  return Math.sign(upper) * Math.sqrt(lower * upper);
}

/**
 * Implements `histogram_quantile` for a native histogram. The result is NaN if the histogram is empty or the rank
 * falls among NaN observations. It is −∞ for φ < 0 and +∞ for φ > 1.
 */
export function histogramQuantile(phi: number, histogram: FloatHistogram): number {
  const { count, sum } = histogram;
  const outside = outOfRangeQuantile(phi);
  if (outside !== undefined) return outside;
  if (count === 0) return NaN;

  // Counting starts at the nearer end. NaN observations rank highest and have no bucket, so they force it to start
  // below.
  const fromBelow = Number.isNaN(sum) || phi < 0.5;
  const rank = (fromBelow ? phi : 1 - phi) * count;
  const buckets = orderedBuckets(histogram);
  const { bucket, reached } = bucketOfRank(fromBelow ? buckets : buckets.reverse(), rank);
  const counted = Math.min(reached, count);
  if (counted < rank) return Number.isNaN(sum) ? NaN : bucket.upper;
  const below = fromBelow ? rank - (counted - bucket.count) : counted - rank;
  return valueAt(bucket, below / bucket.count, interpolationOf(histogram, bucket));
}

export function interpolationOf(histogram: FloatHistogram, { lower, upper }: Bucket): Interpolation {
  return hasCustomBuckets(histogram) || (lower <= 0 && upper >= 0) ? 'linear' : 'exponential';
}

/** Finds the bucket that contains a rank, or else the last bucket, along with the cumulative count at its end. */
function bucketOfRank(buckets: readonly Bucket[], rank: number): { bucket: Bucket; reached: number } {
  let reached = 0;
  const bucket = buckets.find(({ count }) => {
    reached += count;
    return count !== 0 && reached >= rank;
  });
  return { bucket: bucket ?? buckets.at(-1) ?? { lower: 0, upper: 0, count: 0 }, reached };
}
