export { type Canonical, type DroppedSeries, type SeriesProblem, toCanonical } from './operations/canonical.ts';
export { decode, type DecodedSample, type DecodedSeries, readSamples, type SampleReader } from './operations/decode.ts';
export {
  type DivideResult,
  groupByLabel,
  groupBySeries,
  halveBySeries,
  halveByTime,
  seriesHashes,
  shardBySeries,
} from './operations/divide.ts';
export { merge } from './operations/merge.ts';
export { encode, encodeCompressed, type SampleInput, type SeriesInput } from './operations/encode.ts';
export {
  compress,
  declaredLength,
  decompress as decompressSnappy,
  type DecompressResult,
  inflate as inflateSnappy,
  type InflateResult,
} from './snappy/snappy.ts';
export { MAX_TEXT_BYTES } from './operations/long-texts.ts';
export { decompressBlockOrStream } from './snappy/stream.ts';
export { toCompact } from './compact/compact.ts';
export {
  compressAs,
  decompress,
  type Encoding,
  encodingOf,
  inflate,
  receiveBody,
  toSnappy,
} from './compact/encodings.ts';
export { type Relabeled, Relabeler } from './operations/relabel.ts';
export { type Selected, selectSeries } from './operations/select.ts';
export { observe, rewrite, type Rewritten } from './operations/rewrite.ts';
export { type SampleVisitor, type SeriesView, visitSamples } from './operations/visit.ts';
export { rewriteBlock, type RewrittenBlock } from './operations/rewrite-block.ts';
export { type ItemView, SampleIndexFilter, type SeriesTracker } from './series-tracker.ts';
export { NoMemoryError, throwIfNoMemory, type Failure, type Problem, type ProblemCode } from './problem.ts';
export { BUCKET_SPAN, HISTOGRAM, METRIC_TYPE, SAMPLE, V2 } from './protobuf/tags.ts';
export { Writer } from './protobuf/writer.ts';
export { checkEncoding, protocolOf, REQUEST_HEADERS, WRITTEN_HEADERS, type Protocol } from './protocol.ts';
export {
  type Identity,
  type HaLabels,
  recognisesOperator,
  type SampledTarget,
  scan,
  type ScanResult,
  type Summary,
  type TargetSampler,
  type TenantLabels,
} from './operations/scan.ts';
export { type LabelSpan } from './wire/series-state.ts';
export { type SeriesLimits } from './wire/walker.ts';
export {
  type Group,
  type GroupKey,
  type NamedPair,
  split,
  splitBySize,
  type SplitOptions,
  type SplitResult,
} from './operations/split.ts';
export { separateByLabel } from './operations/separate.ts';
export { hasSiteInName, nameWithSite } from './operations/site-label.ts';
export { type Sharding, shardOfLabels } from './operations/sharding.ts';
export { unpairedSeries, type UnpairedSeries } from './operations/unpaired-series.ts';
export { staleMarkers } from './operations/stale-markers.ts';
export { type Withdrawal, type Withdrawn, withdrawSeries } from './operations/withdraw.ts';
export { declaredTypes, formatCounters, listedCounters } from './operations/declared-counters.ts';
export {
  formatRuns,
  isUpKey,
  nameRuns,
  namesAmong,
  parseRuns,
  hasOnlyMarkers,
  parseScrapes,
  type RunHeaders,
  type RunScrape,
  type RunScrapes,
  type TargetRuns,
  targetRuns,
  upKeyOf,
  describesScrapes,
  keysOfScrape,
} from './operations/target-runs.ts';
export { type Exemplar } from './operations/exemplars.ts';
export { encodeFamilies, type Family } from './operations/families.ts';
export { removeBlanked } from './operations/remove-blanked.ts';
export { strip, type StripOptions } from './operations/strip.ts';
export { removeClassicSamples } from './operations/remove-classic-samples.ts';
export { holdsCustomBuckets, takeHistograms, type TakenHistogram } from './operations/take-histograms.ts';
export { toV1 } from './operations/to-v1.ts';
export { toV2, type ToV2Stores } from './operations/to-v2.ts';
export { MetricFilter } from './wire/metric-filter.ts';
export { parseUpLabels, type UpLabels } from './operations/up-labels.ts';
