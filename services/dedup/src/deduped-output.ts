import { encodeDedupedHeaders, encodeWatermark, type DedupedHeaders, type SamplesHeaders } from '@tandem/records';
import { type LogRecord } from '@tandem/log';

import { keyText } from './bytes.ts';
import { type Part } from './body.ts';
import { type DedupObserver } from './observer.ts';
import { type PartitionState } from './partition-state.ts';
import { type DedupTopics } from './settings.ts';
import { type Transaction } from './transaction.ts';

/** The part of an input record that is emitted. */
interface Passed {
  readonly headers: SamplesHeaders;
  readonly epoch: number | undefined;
  readonly part: Part;
  /** The offset at which the fill's term began, if a fill emits the part. */
  readonly fill?: number | undefined;
  /** Whether the samples of the part are older than their series' last one. */
  readonly outOfOrder?: boolean;
}

type Source = Pick<LogRecord, 'offset' | 'key'>;

interface OutputOptions {
  readonly topics: DedupTopics;
  readonly partition: number;
  readonly state: PartitionState;
  readonly observer: DedupObserver;
}

/** Writes a part to `deduped` with the same partition and key as its input record. */
export function writeDeduped(options: OutputOptions, transaction: Transaction, source: Source, passed: Passed): void {
  const { state, observer, topics, partition } = options;
  const { epoch = 0, part, outOfOrder } = passed;
  const { minTimestampMs, maxTimestampMs: timestampMs } = part;
  const key = keyText(source.key);
  const headers = headersOf(options, source, passed);
  const record = {
    topic: topics.deduped,
    partition,
    key: source.key,
    value: part.value,
    headers: encodeDedupedHeaders(headers),
  };
  transaction.write(record);
  state.emitted.written(key, record, headers);
  const ahead = state.history.noteAhead(record, headers, { index: state.index, key });
  if (ahead > 0) transaction.afterwards(() => observer.passedFarAhead(headers, ahead));
  if (timestampMs === undefined || minTimestampMs === undefined) return;
  state.highTimestampMs = Math.max(state.highTimestampMs, timestampMs);
  if (outOfOrder === true) return;
  if (minTimestampMs <= state.watermark.currentMs) transaction.afterwards(() => observer.late());
  state.watermark.passed(key, { epoch, timestampMs }, state.elections.nowMs);
}

/** Writes a watermark to `deduped`, after everything emitted so far. */
export function writeWatermark(
  { topics, partition, observer }: Omit<OutputOptions, 'state'>,
  transaction: Transaction,
  watermarkMs: number,
): void {
  transaction.write({
    topic: topics.deduped,
    partition,
    key: null,
    value: null,
    headers: encodeWatermark(watermarkMs),
  });
  transaction.afterwards(() => observer.watermark(partition, watermarkMs));
}

function headersOf({ partition, state }: OutputOptions, source: Source, passed: Passed): DedupedHeaders {
  const { headers, epoch, part, outOfOrder, fill } = passed;
  const { pair, shard } = headers;
  const { minTimestampMs, maxTimestampMs } = part;
  const told: { -readonly [Header in keyof DedupedHeaders]: DedupedHeaders[Header] } = {
    tenant: headers.tenant,
    protocol: headers.protocol,
    samples: part.samples,
    receivedAtMs: headers.receivedAtMs,
    sourcePartition: partition,
    sourceOffset: source.offset,
  };
  if (pair !== undefined && epoch !== undefined) {
    told.pair = pair;
    told.epoch = epoch;
  }
  if (shard !== undefined) told.shard = shard;
  if (minTimestampMs !== undefined && maxTimestampMs !== undefined) told.span = { minTimestampMs, maxTimestampMs };
  if (state.highTimestampMs !== -Infinity) told.highTimestampMs = state.highTimestampMs;
  if (fill !== undefined) told.fill = fill;
  if (state.watermark.currentMs !== -Infinity) told.watermarkMs = state.watermark.currentMs;
  if (outOfOrder === true) told.outOfOrder = true;
  return told;
}
