import { upperBound } from './bounds.ts';
import { type FloatHistogram, hasCustomBuckets } from './float-histogram.ts';

export interface Bucket {
  readonly lower: number;
  readonly upper: number;
  /** The count is not cumulative. */
  readonly count: number;
}

/** Lists the buckets in ascending order, including the zero bucket if it is populated. */
export function orderedBuckets(histogram: FloatHistogram): Bucket[] {
  const { positive, negative, zeroCount, zeroThreshold } = histogram;
  // The zero bucket may overlap its neighbours.
  const boundOf = (index: number): number =>
    hasCustomBuckets(histogram) ? upperBound(histogram, index) : Math.max(upperBound(histogram, index), zeroThreshold);
  const below = negative.indexes.map((index, place) => ({
    lower: -upperBound(histogram, index),
    upper: -boundOf(index - 1),
    count: negative.counts[place] ?? 0,
  }));
  const above = positive.indexes.map((index, place) => ({
    lower: boundOf(index - 1),
    upper: upperBound(histogram, index),
    count: positive.counts[place] ?? 0,
  }));
  return [...below.reverse(), ...(zeroCount > 0 ? [zeroBucket(histogram)] : []), ...above];
}

/** If all other buckets are on one side of 0, the zero bucket's observations are assumed to be on that side too. */
function zeroBucket({ positive, negative, zeroCount, zeroThreshold }: FloatHistogram): Bucket {
  const [hasPositive, hasNegative] = [positive.indexes.length > 0, negative.indexes.length > 0];
  return {
    lower: hasPositive && !hasNegative ? 0 : -zeroThreshold,
    upper: hasNegative && !hasPositive ? 0 : zeroThreshold,
    count: zeroCount,
  };
}
