import type { Buckets, FloatHistogram, ResetHint } from '@tandem/prometheus/histogram';
import type { HistogramPoint, HistogramSum, HistogramSummary } from '@tandem/promql/window';

import type { ByteReader, ByteWriter } from './bytes.ts';

/** A hint is stored as its index. */
const HINTS: readonly ResetHint[] = ['unknown', 'reset', 'not-reset', 'gauge'];
/** A sum begins with one of these. */
const NO_SUM = 0;
const INCOMPATIBLE = 1;
const SUM = 2;

export function writePoint(writer: ByteWriter, { timeMs, histogram }: HistogramPoint): void {
  writer.float(timeMs);
  writeHistogram(writer, histogram);
}

export function readPoint(reader: ByteReader): HistogramPoint {
  return { timeMs: reader.float(), histogram: readHistogram(reader) };
}

export function writeHistogramSummary(writer: ByteWriter, summary: HistogramSummary | undefined): void {
  writer.unsigned(summary?.count ?? 0);
  if (summary === undefined) return;
  const { first, previous, last, startsWithReset, beforeResets, sum } = summary;
  for (const point of previous === undefined ? [first, last] : [first, previous, last]) writePoint(writer, point);
  writer.unsigned(Number(startsWithReset));
  writeSum(writer, beforeResets);
  writeSum(writer, sum);
}

export function readHistogramSummary(reader: ByteReader): HistogramSummary | undefined {
  const count = reader.unsigned();
  if (count === 0) return undefined;
  return {
    count,
    first: readPoint(reader),
    previous: count > 1 ? readPoint(reader) : undefined,
    last: readPoint(reader),
    startsWithReset: reader.unsigned() === 1,
    beforeResets: readSum(reader),
    sum: readSum(reader),
  };
}

function writeSum(writer: ByteWriter, sum: HistogramSum): void {
  if (typeof sum === 'object') {
    writer.unsigned(SUM);
    writeHistogram(writer, sum);
  } else writer.unsigned(sum === undefined ? NO_SUM : INCOMPATIBLE);
}

function readSum(reader: ByteReader): HistogramSum {
  const kind = reader.unsigned();
  if (kind === SUM) return readHistogram(reader);
  return kind === NO_SUM ? undefined : 'incompatible';
}

function writeHistogram(writer: ByteWriter, histogram: FloatHistogram): void {
  const { resetHint, schema, zeroThreshold, zeroCount, count, sum, customBounds, positive, negative } = histogram;
  writer.unsigned(HINTS.indexOf(resetHint));
  writer.signed(schema);
  for (const number of [zeroThreshold, zeroCount, count, sum]) writer.float(number);
  writer.unsigned(customBounds.length);
  for (const bound of customBounds) writer.float(bound);
  for (const { indexes, counts } of [positive, negative]) {
    writer.unsigned(indexes.length);
    for (const index of indexes) writer.signed(index);
    for (const bucketCount of counts) writer.float(bucketCount);
  }
}

function readHistogram(reader: ByteReader): FloatHistogram {
  return {
    resetHint: HINTS[reader.unsigned()] ?? 'unknown',
    schema: reader.signed(),
    zeroThreshold: reader.float(),
    zeroCount: reader.float(),
    count: reader.float(),
    sum: reader.float(),
    customBounds: Array.from({ length: reader.unsigned() }, () => reader.float()),
    positive: readBuckets(reader),
    negative: readBuckets(reader),
  };
}

function readBuckets(reader: ByteReader): Buckets {
  const indexes = Array.from({ length: reader.unsigned() }, () => reader.signed());
  return { indexes, counts: indexes.map(() => reader.float()) };
}
