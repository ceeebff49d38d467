import { type FloatHistogram } from '../histogram/float-histogram.ts';

/** A classic histogram bucket. */
export interface CumulativeBucket {
  readonly upperBound: number;
  /** All observations up to the bound. */
  readonly count: number;
}

/** Converts custom buckets to classic ones. It omits the +Inf bucket, whose count is the histogram's count. */
export function cumulativeBuckets({ customBounds, positive }: FloatHistogram): readonly CumulativeBucket[] {
  let count = 0;
  let place = 0;
  return customBounds.map((upperBound, index) => {
    if (positive.indexes[place] === index) count += positive.counts[place++] ?? 0;
    return { upperBound, count };
  });
}
