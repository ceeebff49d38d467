export { add, compact, divide, multiply, subtract } from './arithmetic.ts';
export { bucketFraction, bucketQuantile, type ClassicBucket } from './classic-buckets.ts';
export { detectReset } from './detect-reset.ts';
export {
  type Buckets,
  CUSTOM_BUCKETS,
  emptyLike,
  type FloatHistogram,
  hasCustomBuckets,
  type Incompatible,
  type Layout,
  type ResetHint,
} from './float-histogram.ts';
export { histogramIncrease } from './increase.ts';
export { isStorable } from './is-storable.ts';
export { reduceSchema } from './layout.ts';
export { type Bucket, orderedBuckets } from './ordered-buckets.ts';
export { histogramQuantile } from './quantile.ts';
export { fromMessage, type HistogramMessage, toMessage } from './remote-write.ts';
export { type Span } from './spans.ts';
export { histogramAverage, histogramDeviation, histogramFraction, histogramVariance } from './statistics.ts';
export { averageHistograms, HistogramSum, sumHistograms } from './sum.ts';
