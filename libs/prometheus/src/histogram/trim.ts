import { compact } from './arithmetic.ts';
import { type Bucket, bucketsOf, zeroBucket } from './buckets.ts';
import { type FloatHistogram, hasCustomBuckets } from './float-histogram.ts';
import { fractionBelow, type Interpolation } from './interpolate.ts';

/** The side of a limit whose observations stay. */
export type KeptSide = 'below' | 'above';

/**
 * Implements PromQL's `</` and `>/`. The bucket that contains the limit is divided as `histogram_fraction` divides it.
 * If any observation goes, the sum is estimated from the middles of what remains.
 */
export function trim(histogram: FloatHistogram, limit: number, side: KeptSide): FloatHistogram {
  const populated = compact(histogram);
  const interpolation = hasCustomBuckets(histogram) ? 'linear' : 'exponential';
  const positive = bucketsOf(populated, 'positive').map((bucket) => remainderOf(bucket, limit, side, interpolation));
  const negative = bucketsOf(populated, 'negative').map((bucket) => remainderOf(bucket, limit, side, interpolation));
  const divided = remainderOf(zeroBucket(populated), limit, side, 'linear');
  // A limit of NaN empties the other buckets, but Prometheus lets it into the count of this one.
  const zero = Number.isNaN(limit) && histogram.zeroCount > 0 ? { ...divided, count: NaN } : divided;
  const all = [...positive, ...negative, ...(histogram.zeroCount > 0 ? [zero] : [])];
  if (all.every(({ isWhole }) => isWhole)) return histogram;
  return compact({
    ...populated,
    count: all.reduce((total, { count }) => total + count, 0),
    sum: all.reduce((total, { count, middle }) => total + middle * count, 0),
    zeroCount: zero.count,
    positive: { indexes: populated.positive.indexes, counts: positive.map(({ count }) => count) },
    negative: { indexes: populated.negative.indexes, counts: negative.map(({ count }) => count) },
  });
}

/** The observations of a bucket that stay, and their assumed value. */
interface Remainder {
  readonly count: number;
  readonly middle: number;
}

const NOTHING: Remainder = { count: 0, middle: 0 };

function remainderOf(
  bucket: Bucket,
  limit: number,
  side: KeptSide,
  interpolation: Interpolation,
): Remainder & { readonly isWhole: boolean } {
  const remainder = divideBucket(bucket, limit, side, interpolation);
  return { ...remainder, isWhole: remainder.count === bucket.count };
}

function divideBucket(bucket: Bucket, limit: number, side: KeptSide, interpolation: Interpolation): Remainder {
  const { lower, upper, count } = bucket;
  const isBelow = side === 'below';
  if (isBelow ? lower >= limit && upper > limit : upper <= limit && lower < limit) return NOTHING;
  if (isBelow ? upper <= limit : lower >= limit) return { count, middle: middleOf(lower, upper, interpolation) };
  if (Number.isNaN(limit)) return NOTHING;
  if (lower === -Infinity || upper === Infinity) return divideUnbounded(bucket, limit, side);
  const below = count * fractionBelow(bucket, limit, interpolation);
  return isBelow
    ? { count: below, middle: middleOf(lower, limit, interpolation) }
    : { count: count - below, middle: middleOf(limit, upper, interpolation) };
}

/** A first bucket with a positive bound starts at 0. Other observations are assumed to lie far out at the open end. */
function divideUnbounded({ lower, upper, count }: Bucket, limit: number, side: KeptSide): Remainder {
  if (upper === Infinity) return lower > -Infinity && side === 'above' ? { count, middle: limit } : NOTHING;
  if (upper <= 0) return side === 'below' ? { count, middle: limit } : NOTHING;
  if (limit < 0) return NOTHING;
  return side === 'below'
    ? { count: (count * limit) / upper, middle: limit / 2 }
    : { count: count * (1 - limit / upper), middle: (limit + upper) / 2 };
}

function middleOf(lower: number, upper: number, interpolation: Interpolation): number {
  if (upper === Infinity) return lower === -Infinity ? 0 : lower;
  if (lower === -Infinity) return upper > 0 ? upper / 2 : upper;
  return interpolation === 'linear' ? (lower + upper) / 2 : Math.sign(upper) * Math.sqrt(lower * upper);
}
