export { ANCHORED_FUNCTIONS } from './anchored-functions.ts';
export { BLOCK_BYTES, samplesPerBlock } from './block-pool.ts';
export type { HistogramPoint, HistogramSum, HistogramSummary } from './histogram-summary.ts';
export { LATE_PARAMETERS } from './late-parameters.ts';
export { ProvisionalSamples, type ProvisionalTick } from './provisional-samples.ts';
export { needsEverySample, type RangeEvaluator, rangeFunctionOf } from './range-functions.ts';
export { type SampleSource, SampleStore } from './sample-store.ts';
export {
  clearWindow,
  copiedInto,
  createWindow,
  reserve,
  type Samples,
  type TimeRange,
  type WindowSamples,
} from './samples.ts';
export { type Point, pointsByTime } from './steps.ts';
export { SUMMARY_FUNCTIONS } from './summary-functions.ts';
export { type SeriesWindow, Summary } from './summary.ts';
