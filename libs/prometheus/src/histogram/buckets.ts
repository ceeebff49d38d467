import { type Buckets, type FloatHistogram, hasCustomBuckets, type Layout } from './float-histogram.ts';

export type Operation = (a: number, b: number) => number;

/** Combines buckets by index. A missing bucket counts as 0. */
export function combineBuckets(a: Buckets, b: Buckets, operation: Operation): Buckets {
  if (haveSameItems(a.indexes, b.indexes)) {
    return { indexes: a.indexes, counts: a.counts.map((count, position) => operation(count, b.counts[position] ?? 0)) };
  }
  const indexes: number[] = [];
  const counts: number[] = [];
  let positionA = 0;
  let positionB = 0;
  while (positionA < a.indexes.length || positionB < b.indexes.length) {
    const indexA = a.indexes[positionA] ?? Infinity;
    const indexB = b.indexes[positionB] ?? Infinity;
    indexes.push(Math.min(indexA, indexB));
    const countA = indexA <= indexB ? a.counts[positionA++] : 0;
    const countB = indexB <= indexA ? b.counts[positionB++] : 0;
    counts.push(operation(countA ?? 0, countB ?? 0));
  }
  return { indexes, counts };
}

/** Maps buckets to new indexes and merges those that collide. `indexOf` must preserve order. */
export function regroupBuckets({ indexes, counts }: Buckets, indexOf: (index: number) => number): Buckets {
  const grouped: { indexes: number[]; counts: number[] } = { indexes: [], counts: [] };
  indexes.forEach((from, position) => {
    const index = indexOf(from);
    const count = counts[position] ?? 0;
    const last = grouped.indexes.length - 1;
    if (grouped.indexes[last] === index) {
      grouped.counts[last] = (grouped.counts[last] ?? 0) + count;
    } else {
      grouped.indexes.push(index);
      grouped.counts.push(count);
    }
  });
  return grouped;
}

export function filterBuckets(buckets: Buckets, predicate: (index: number, count: number) => boolean): Buckets {
  const { indexes, counts } = buckets;
  const mask = indexes.map((index, position) => predicate(index, counts[position] ?? 0));
  if (!mask.includes(false)) return buckets;
  return {
    indexes: indexes.filter((_, position) => mask[position]),
    counts: counts.filter((_, position) => mask[position]),
  };
}

export function haveSameItems(a: readonly number[], b: readonly number[]): boolean {
  return a === b || (a.length === b.length && a.every((item, position) => item === b[position]));
}

export interface Bucket {
  readonly lower: number;
  readonly upper: number;
  /** The count is not cumulative. */
  readonly count: number;
}

/** Lists the buckets of one side, beginning at 0. No bucket begins nearer to 0 than `nearest`. */
export function bucketsOf(histogram: FloatHistogram, side: 'positive' | 'negative', nearest = -Infinity): Bucket[] {
  const { indexes, counts } = histogram[side];
  return indexes.map((index, position) => {
    const near = Math.max(upperBound(histogram, index - 1), nearest);
    const far = upperBound(histogram, index);
    const count = counts[position] ?? 0;
    return side === 'positive' ? { lower: near, upper: far, count } : { lower: -far, upper: -near, count };
  });
}

/** Lists the buckets in ascending order, including the zero bucket if it is populated. */
export function orderedBuckets(histogram: FloatHistogram): Bucket[] {
  // The zero bucket may overlap its neighbours.
  const nearest = hasCustomBuckets(histogram) ? -Infinity : histogram.zeroThreshold;
  const zero = histogram.zeroCount > 0 ? [zeroBucket(histogram)] : [];
  return [
    ...bucketsOf(histogram, 'negative', nearest).reverse(),
    ...zero,
    ...bucketsOf(histogram, 'positive', nearest),
  ];
}

/** If all other buckets are on one side of 0, the zero bucket's observations are assumed to be on that side too. */
export function zeroBucket({ positive, negative, zeroCount, zeroThreshold }: FloatHistogram): Bucket {
  const hasPositive = positive.indexes.length > 0;
  const hasNegative = negative.indexes.length > 0;
  return {
    lower: hasPositive && !hasNegative ? 0 : -zeroThreshold,
    upper: hasNegative && !hasPositive ? 0 : zeroThreshold,
    count: zeroCount,
  };
}

/** The highest resolution. Its bounds include the bounds of every lower schema. */
const FINEST_SCHEMA = 8;

/**
 * 2^(i/256) for 0 ≤ i < 256, computed from roots of 2. The values match Prometheus' table to the last bit (hence 2/√2
 * instead of √2), because they are compared with zero thresholds taken from that table.
 */
const MANTISSAS: readonly number[] = Array.from({ length: 1 << FINEST_SCHEMA }, (_, index) => {
  let mantissa = index < 128 ? 1 : 2 / Math.SQRT2;
  let root = Math.SQRT2;
  for (let bit = 64; bit > 0; bit >>= 1) {
    root = Math.sqrt(root);
    if ((index & bit) !== 0) mantissa *= root;
  }
  return mantissa;
});

/**
 * Returns an exponential bucket's upper bound. The last finite bucket ends at the largest double, and the next one
 * holds infinity.
 */
export function exponentialBound(index: number, schema: number): number {
  const exponent = schema < 0 ? index * 2 ** -schema : index >> schema;
  const fraction = schema < 0 ? 0 : index & ((1 << schema) - 1);
  if (exponent === 1024 && fraction === 0) return Number.MAX_VALUE;
  return (MANTISSAS[fraction << (FINEST_SCHEMA - schema)] ?? 1) * 2 ** exponent;
}

/** Returns a positive bucket's upper bound. Its lower bound is the upper bound of `index - 1`. */
export function upperBound(layout: Layout, index: number): number {
  if (!hasCustomBuckets(layout)) return exponentialBound(index, layout.schema);
  return index < 0 ? -Infinity : (layout.customBounds[index] ?? Infinity);
}
