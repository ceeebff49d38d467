import { type Buckets, CUSTOM_BUCKETS, type FloatHistogram } from '../../src/histogram/index.ts';

/** The counts of neighbouring buckets, the first of which has the index `first`. */
export function buckets(first: number, ...counts: readonly number[]): Buckets {
  return { indexes: counts.map((_, place) => first + place), counts };
}

const total = ({ counts }: Buckets): number => counts.reduce((sum, count) => sum + count, 0);

/** A histogram with exponential buckets and the count that they add up to. */
export function exponential(parts: Partial<FloatHistogram>): FloatHistogram {
  const { positive = buckets(0), negative = buckets(0), zeroCount = 0 } = parts;
  const count = total(positive) + total(negative) + zeroCount;
  const plain = { schema: 0, zeroThreshold: 0, customBounds: [], sum: 0, resetHint: 'unknown' as const };
  return { ...plain, positive, negative, zeroCount, count, ...parts };
}

/** A histogram with custom buckets, all of them counted. */
export function custom(bounds: readonly number[], ...counts: readonly number[]): FloatHistogram {
  return exponential({ schema: CUSTOM_BUCKETS, customBounds: bounds, positive: buckets(0, ...counts) });
}
