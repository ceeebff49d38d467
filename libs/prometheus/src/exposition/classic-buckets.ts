import { type FloatHistogram } from '../histogram/float-histogram.ts';

/** A bucket as exporters have them. */
export interface CumulativeBucket {
  readonly upperBound: number;
  /** All observations up to the bound. */
  readonly count: number;
}

/** The buckets of a histogram with custom bounds, without that for +Inf: its count is the histogram's. */
export function cumulativeBuckets({ customBounds, positive }: FloatHistogram): readonly CumulativeBucket[] {
  let count = 0;
  let place = 0;
  return customBounds.map((upperBound, index) => {
    if (positive.indexes[place] === index) count += positive.counts[place++] ?? 0;
    return { upperBound, count };
  });
}
