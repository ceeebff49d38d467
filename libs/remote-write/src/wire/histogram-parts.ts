// A classic histogram or a summary is several series: buckets or quantiles, `_sum` and `_count`.
import { type Fingerprint, LabelHasher } from '@tandem/prometheus/series';

import { spanEquals } from '../protobuf/cursor.ts';
import { METRIC_TYPE } from '../protobuf/tags.ts';
import { enumAt } from '../protobuf/varint.ts';
import type { LabelSpan } from './series-state.ts';
import type { Walker } from './walker.ts';

const NAME = Buffer.from('__name__');
const LE = Buffer.from('le');
const QUANTILE = Buffer.from('quantile');
const BUCKET = Buffer.from('_bucket');
const SUM = Buffer.from('_sum');
const COUNT = Buffer.from('_count');
const TARGET_INFO = Buffer.from('target_info');

interface Part {
  /** The offset at which the metric name ends without its suffix. */
  readonly stemTo: number;
  /** The label `le` or `quantile`. */
  readonly bound?: LabelSpan;
}

/** Describes the current series if it looks like a bucket, a quantile or a sum. */
function partOf(walker: Walker): Part | undefined {
  const { metricFrom, metricTo } = walker.series;
  const endsIn = (suffix: Uint8Array): boolean =>
    metricTo - metricFrom > suffix.length && spanEquals(walker.texts, metricTo - suffix.length, metricTo, suffix);
  const isBucket = endsIn(BUCKET);
  const bound = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
  for (let index = 0; index < walker.labelCount(); index++) {
    walker.readLabel(index, bound);
    if (spanEquals(walker.texts, bound.nameFrom, bound.nameTo, isBucket ? LE : QUANTILE)) {
      return { stemTo: isBucket ? metricTo - BUCKET.length : metricTo, bound };
    }
  }
  return endsIn(SUM) ? { stemTo: metricTo - SUM.length } : undefined;
}

/** Longer names count as no part of anything. It is the default limit of a label's value. */
const MAX_NAME_BYTES = 4096;
const SCRATCH = new Uint8Array(NAME.length + MAX_NAME_BYTES + COUNT.length);
SCRATCH.set(NAME);
const NAME_HASHER = new LabelHasher(new DataView(SCRATCH.buffer));

/**
 * Returns a function that gives the fingerprint of the `_count` that belongs to the walker's current series, if that is
 * a bucket, a quantile or a sum. A fingerprint is the sum of its labels' hashes, so single labels can be exchanged.
 */
export function countSeriesOf(walker: Walker): () => Fingerprint | undefined {
  const { texts, series } = walker;
  const hasher = new LabelHasher(new DataView(texts.buffer, texts.byteOffset, texts.length));
  return () => {
    const { metricFrom, metricTo } = series;
    const part = metricTo - metricFrom > MAX_NAME_BYTES ? undefined : partOf(walker);
    if (part === undefined) return undefined;
    const { stemTo, bound } = part;
    let end = NAME.length;
    for (let at = metricFrom; at < metricTo; at++) SCRATCH[end++] = texts[at] ?? 0;
    NAME_HASHER.hash(0, NAME.length, NAME.length, end);
    const high = series.high - NAME_HASHER.high;
    const low = series.low - NAME_HASHER.low;
    end -= metricTo - stemTo;
    for (const byte of COUNT) SCRATCH[end++] = byte;
    NAME_HASHER.hash(0, NAME.length, NAME.length, end);
    if (bound === undefined) hasher.high = hasher.low = 0;
    else hasher.hash(bound.nameFrom, bound.nameTo, bound.valueFrom, bound.valueTo);
    return { high: (high + NAME_HASHER.high - hasher.high) | 0, low: (low + NAME_HASHER.low - hasher.low) | 0 };
  };
}

/**
 * Returns the number of OpenTelemetry data points in the current series. A histogram or summary counts only through its
 * `_count` series, and `target_info` does not count. This needs the metric types of remote write 2.0.
 */
export function dataPointsOf(walker: Walker): number {
  const { items, typeAt, metricFrom, metricTo } = walker.series;
  const type = typeAt < 0 ? METRIC_TYPE.unspecified : enumAt(walker.cursor.data, typeAt);
  const hasParts = type === METRIC_TYPE.histogram || type === METRIC_TYPE.summary;
  if (hasParts && partOf(walker) !== undefined) return items.histograms();
  return spanEquals(walker.texts, metricFrom, metricTo, TARGET_INFO) ? 0 : items.length;
}
