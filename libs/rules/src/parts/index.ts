export { ByteReader, ByteWriter } from './bytes.ts';
export { readChunk, writeChunk } from './chunk.ts';
export {
  decodeName,
  encodeName,
  isUnmatched,
  keyOfSeries,
  nameToText,
  type PartSeries,
  PartSummariser,
  readSeries,
  readSummary,
  UNMATCHED,
  writeSeries,
  writeSummary,
} from './part-series.ts';
export {
  coverOf,
  sampleSpansOf,
  SEAL_DELAY_MS,
  sealedUntil,
  type Span,
  SPAN_MS,
  spanAt,
  spansOf,
  TOP_LEVEL,
  UNSEALED_MS,
} from './spans.ts';
