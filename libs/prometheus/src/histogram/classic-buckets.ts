import type { Bucket } from './buckets.ts';
import type { FloatHistogram } from './float-histogram.ts';
import { observationsBelow, outOfRangeQuantile, valueAt } from './interpolate.ts';

/** A series of a classic histogram. */
export interface ClassicBucket {
  /** The `le` label. */
  readonly upperBound: number;
  /** The cumulative count up to the bound. */
  readonly count: number;
}

/** Counts that differ by less than this fraction of their sum are treated as equal. */
const TOLERANCE = 1e-12;
/** The smallest number with full precision. */
const SMALLEST_NORMAL = 2 ** -1022;

/**
 * Implements `histogram_quantile` for classic buckets in any order. Counts are forced to be monotonic. The result is
 * NaN without observations, a +Inf bucket or a finite bucket. It is −∞ for φ < 0 and +∞ for φ > 1.
 */
export function bucketQuantile(phi: number, buckets: readonly ClassicBucket[]): number {
  const outside = outOfRangeQuantile(phi);
  if (outside !== undefined) return outside;
  const ascending = forceMonotonic(sortAndMerge(buckets));
  const infBucket = ascending.at(-1);
  if (infBucket?.upperBound !== Infinity || ascending.length < 2 || infBucket.count === 0) return NaN;

  const rank = phi * infBucket.count;
  const position = ascending.findIndex(({ count }) => count >= rank);
  // NaN counts never reach the rank. The position is then −1, which selects the last bucket.
  const bucket = decumulate(ascending).at(position);
  if (bucket === undefined) return NaN;
  const before = ascending[position - 1]?.count ?? 0;
  return valueAt(bucket, (rank - before) / bucket.count, 'linear');
}

/** Implements `histogram_fraction` for classic buckets. */
export function bucketFraction(lower: number, upper: number, buckets: readonly ClassicBucket[]): number {
  const ascending = sortAndMerge(buckets);
  const infBucket = ascending.at(-1);
  if (infBucket?.upperBound !== Infinity || infBucket.count === 0 || Number.isNaN(lower) || Number.isNaN(upper))
    return NaN;
  if (lower >= upper) return 0;
  const separate = decumulate(ascending);
  const below = (value: number): number => {
    const observations = observationsBelow(value, separate, () => 'linear');
    return Math.min(infBucket.count, observations);
  };
  return (below(upper) - below(lower)) / infBucket.count;
}

/** Converts cumulative counts to per-bucket counts. The first bucket starts at 0 if its bound is positive. */
function decumulate(ascending: readonly ClassicBucket[]): Bucket[] {
  return ascending.map(({ upperBound, count }, position) => {
    const before = ascending[position - 1] ?? { upperBound: upperBound > 0 ? 0 : -Infinity, count: 0 };
    return { lower: before.upperBound, upper: upperBound, count: count - before.count };
  });
}

/** Sorts buckets and merges equal bounds, such as `1` and `1.0`. */
function sortAndMerge(buckets: readonly ClassicBucket[]): ClassicBucket[] {
  const counts = new Map<number, number>();
  for (const { upperBound, count } of buckets) counts.set(upperBound, (counts.get(upperBound) ?? 0) + count);
  return [...counts].map(([upperBound, count]) => ({ upperBound, count })).sort((a, b) => a.upperBound - b.upperBound);
}

function forceMonotonic(ascending: readonly ClassicBucket[]): ClassicBucket[] {
  let highest = ascending[0]?.count ?? 0;
  return ascending.map(({ upperBound, count }) => {
    if (count > highest && !almostEqual(count, highest)) highest = count;
    return { upperBound, count: highest };
  });
}

function almostEqual(a: number, b: number): boolean {
  const size = Math.abs(a) + Math.abs(b);
  const scale = a === 0 || b === 0 || size < SMALLEST_NORMAL ? SMALLEST_NORMAL : Math.min(size, Number.MAX_VALUE);
  return Math.abs(a - b) / scale < TOLERANCE;
}

/** Converts custom buckets to classic ones. It omits the +Inf bucket, whose count is the histogram's count. */
export function cumulativeBuckets({ customBounds, positive }: FloatHistogram): readonly ClassicBucket[] {
  let count = 0;
  let position = 0;
  return customBounds.map((upperBound, index) => {
    if (positive.indexes[position] === index) count += positive.counts[position++] ?? 0;
    return { upperBound, count };
  });
}
