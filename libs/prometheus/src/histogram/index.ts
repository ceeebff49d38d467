export {
  add,
  averageHistograms,
  compact,
  divide,
  HistogramSum,
  multiply,
  subtract,
  sumHistograms,
} from './arithmetic.ts';
export { bucketFraction, bucketQuantile, type ClassicBucket, cumulativeBuckets } from './classic-buckets.ts';
export {
  type Buckets,
  CUSTOM_BUCKETS,
  emptyLike,
  type FloatHistogram,
  hasCustomBuckets,
  type Incompatible,
  isStorable,
  type ResetHint,
} from './float-histogram.ts';
export { type BoundedBucket, boundedBuckets, formatHistogram } from './format.ts';
export { detectReset, histogramIncrease } from './increase.ts';
export { fromMessage, type HistogramMessage, type Span, toMessage } from './remote-write.ts';
export {
  histogramAverage,
  histogramDeviation,
  histogramFraction,
  histogramQuantile,
  histogramVariance,
} from './statistics.ts';
export { trim } from './trim.ts';
