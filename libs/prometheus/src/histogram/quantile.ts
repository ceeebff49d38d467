import { type FloatHistogram, hasCustomBuckets } from './float-histogram.ts';
import { quantileOutside, type Spread, valueAt } from './interpolate.ts';
import { type Bucket, orderedBuckets } from './ordered-buckets.ts';

/**
 * Implements `histogram_quantile` for a native histogram. The result is NaN if the histogram is empty or the rank
 * falls among NaN observations. It is −∞ for φ < 0 and +∞ for φ > 1.
 */
export function histogramQuantile(phi: number, histogram: FloatHistogram): number {
  const { count, sum } = histogram;
  const outside = quantileOutside(phi);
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
  return valueAt(bucket, below / bucket.count, spreadOf(histogram, bucket));
}

export function spreadOf(histogram: FloatHistogram, { lower, upper }: Bucket): Spread {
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
