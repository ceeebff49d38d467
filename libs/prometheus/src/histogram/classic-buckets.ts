import { observationsBelow, quantileOutside, valueAt } from './interpolate.ts';
import { type Bucket } from './ordered-buckets.ts';

/** A series of a classic histogram. */
export interface ClassicBucket {
  /** Its label `le`. */
  readonly upperBound: number;
  /** Cumulative: all observations up to the bound. */
  readonly count: number;
}

/** Counts that differ by less than this part of their sum are taken for the same. */
const TOLERANCE = 1e-12;
/** The smallest number with full precision. */
const SMALLEST_NORMAL = 2 ** -1022;

/**
 * PromQL's `histogram_quantile` of a classic histogram, its buckets in any order: NaN without observations, without a
 * bucket for +Inf or without any other; −∞ for φ < 0, +∞ for φ > 1. Where a count is lower than that of a bucket before,
 * that one's is taken.
 */
export function bucketQuantile(phi: number, buckets: readonly ClassicBucket[]): number {
  const outside = quantileOutside(phi);
  if (outside !== undefined) return outside;
  const ascending = withoutFalls(inOrder(buckets));
  const all = ascending.at(-1);
  if (all?.upperBound !== Infinity || ascending.length < 2 || all.count === 0) return NaN;

  const rank = phi * all.count;
  const place = ascending.findIndex(({ count }) => count >= rank);
  // Counts that are no numbers reach no rank: then it is in the last one, which is that at −1.
  const bucket = separated(ascending).at(place);
  if (bucket === undefined) return NaN;
  const before = ascending[place - 1]?.count ?? 0;
  return valueAt(bucket, (rank - before) / bucket.count, 'linear');
}

/** PromQL's `histogram_fraction` of a classic histogram: which part of the observations is between two values. */
export function bucketFraction(lower: number, upper: number, buckets: readonly ClassicBucket[]): number {
  const ascending = inOrder(buckets);
  const all = ascending.at(-1);
  if (all?.upperBound !== Infinity || all.count === 0 || Number.isNaN(lower) || Number.isNaN(upper)) return NaN;
  if (lower >= upper) return 0;
  const separate = separated(ascending);
  const below = (value: number): number => {
    const observations = observationsBelow(value, separate, () => 'linear');
    return Math.min(all.count, observations);
  };
  return (below(upper) - below(lower)) / all.count;
}

/** Each with its own observations alone. The first begins at 0 where it can. */
function separated(ascending: readonly ClassicBucket[]): Bucket[] {
  return ascending.map(({ upperBound, count }, place) => {
    const before = ascending[place - 1] ?? { upperBound: upperBound > 0 ? 0 : -Infinity, count: 0 };
    return { lower: before.upperBound, upper: upperBound, count: count - before.count };
  });
}

/** By ascending bounds; buckets of the same one (`1` and `1.0`) become one. */
function inOrder(buckets: readonly ClassicBucket[]): ClassicBucket[] {
  const counts = new Map<number, number>();
  for (const { upperBound, count } of buckets) counts.set(upperBound, (counts.get(upperBound) ?? 0) + count);
  return [...counts].map(([upperBound, count]) => ({ upperBound, count })).sort((a, b) => a.upperBound - b.upperBound);
}

function withoutFalls(ascending: readonly ClassicBucket[]): ClassicBucket[] {
  let highest = ascending[0]?.count ?? 0;
  return ascending.map(({ upperBound, count }) => {
    if (count > highest && !isAlmost(count, highest)) highest = count;
    return { upperBound, count: highest };
  });
}

function isAlmost(a: number, b: number): boolean {
  const size = Math.abs(a) + Math.abs(b);
  const scale = a === 0 || b === 0 || size < SMALLEST_NORMAL ? SMALLEST_NORMAL : Math.min(size, Number.MAX_VALUE);
  return Math.abs(a - b) / scale < TOLERANCE;
}
