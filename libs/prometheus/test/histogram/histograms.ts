import { type Buckets, CUSTOM_BUCKETS, type FloatHistogram } from '../../src/histogram/float-histogram.ts';

/** Builds consecutive buckets, starting at index `first`. */
export function buckets(first: number, ...counts: readonly number[]): Buckets {
  return { indexes: counts.map((_, position) => first + position), counts };
}

const total = ({ counts }: Buckets): number => counts.reduce((sum, count) => sum + count, 0);

/** Builds an exponential histogram and derives its count from the buckets. */
export function exponential(parts: Partial<FloatHistogram>): FloatHistogram {
  const { positive = buckets(0), negative = buckets(0), zeroCount = 0 } = parts;
  const count = total(positive) + total(negative) + zeroCount;
  const plain = { schema: 0, zeroThreshold: 0, customBounds: [], sum: 0, resetHint: 'unknown' as const };
  return { ...plain, positive, negative, zeroCount, count, ...parts };
}

/** Builds a custom-bucket histogram and derives its count from the buckets. */
export function custom(bounds: readonly number[], ...counts: readonly number[]): FloatHistogram {
  return exponential({ schema: CUSTOM_BUCKETS, customBounds: bounds, positive: buckets(0, ...counts) });
}
