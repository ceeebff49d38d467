import type { RecordHeaders } from '@tandem/log';

import { HeaderReader, type HeaderResult } from './header-reader.ts';
import { HEADER, type HeaderKey, headersOf, type HeaderValues, type KeyIn, keysIn } from './values.ts';

/** Remote-write version: `1.0` is `prometheus.WriteRequest`, `2.0` is `io.prometheus.write.v2.Request`. */
export type BodyProtocol = '1.0' | '2.0';

/** A writer adds this to the header `protocol` if the value is compact. */
const COMPACT_SUFFIX = '+compact';

/** Identifies a member of an HA pair. Neither name is empty. */
export interface HaPair {
  readonly cluster: string;
  readonly replica: string;
  /** The series have these names, but the sender of another cluster has scraped them. */
  readonly isGuest?: true;
}

/** Oldest and newest sample of a body, Unix ms. */
export interface SampleSpan {
  readonly minTimestampMs: number;
  readonly maxTimestampMs: number;
}

/** A sample that is further ahead of its arrival is a future sample. Prometheus and Mimir refuse one from here on. */
export const FUTURE_MS = 600_000;

/** Timestamps are bounded in both directions, so that the difference of any two is a safe integer. */
const MAX_TIMESTAMP_MS = 2 ** 52 - 1;

/** The headers of a body describe it, so readers need not decompress it. `table.ts` says what each means. */
interface BodyHeaders extends HeaderValues<'shard' | 'isFuture' | KeyIn<'agent'>> {
  readonly tenant: string;
  /** Absent if the record is not deduplicated, because its series lack an HA label or it holds only metadata. */
  readonly pair?: HaPair;
  readonly protocol: BodyProtocol;
  /** Absent if the value is a snappy block. */
  readonly encoding?: 'compact';
  readonly samples: number;
  /** Absent when `samples` is 0, as for metadata or exemplars alone. Future samples have none, so that no clock follows them. */
  readonly span?: SampleSpan;
  readonly receivedAtMs: number;
}

export interface SamplesHeaders extends BodyHeaders, HeaderValues<KeyIn<'samples'>> {
  readonly downTargets: readonly string[];
}

export interface DedupedHeaders extends BodyHeaders, HeaderValues<KeyIn<'source'> | KeyIn<'deduped'>> {
  readonly sourcePartition: number;
  readonly sourceOffset: number;
}

/** Headers are decoded for every record, and assignment is several times faster than object spread. */
type Writable<T> = { -readonly [Property in keyof T]: T[Property] };

const SAMPLES_KEYS = [...keysIn('agent'), ...keysIn('samples')];
const DEDUPED_KEYS = [...keysIn('agent'), ...keysIn('deduped')];
const SOURCE_AND_DEDUPED_KEYS = [...keysIn('source'), ...DEDUPED_KEYS];
const NO_TARGETS: readonly string[] = [];

export function encodeSamplesHeaders(headers: SamplesHeaders): RecordHeaders {
  return headersOf(headers, SAMPLES_KEYS, encodeBody(headers));
}

export function encodeDedupedHeaders(headers: DedupedHeaders): RecordHeaders {
  return headersOf(headers, SOURCE_AND_DEDUPED_KEYS, encodeBody(headers));
}

/** Decodes the headers of a `samples` record, ignoring unknown ones. */
export function decodeSamplesHeaders(headers: RecordHeaders): HeaderResult<SamplesHeaders> {
  const reader = new HeaderReader(headers);
  const decoded: SamplesHeaders = { tenant: '', protocol: '1.0', samples: 0, receivedAtMs: 0, downTargets: NO_TARGETS };
  readBody(reader, decoded, SAMPLES_KEYS);
  return reader.problem ?? { ok: true, headers: decoded };
}

/** Decodes the headers of a `deduped` record, ignoring unknown ones. */
export function decodeDedupedHeaders(headers: RecordHeaders): HeaderResult<DedupedHeaders> {
  const reader = new HeaderReader(headers);
  const decoded: Writable<DedupedHeaders> = {
    tenant: '',
    protocol: '1.0',
    samples: 0,
    receivedAtMs: 0,
    sourcePartition: 0,
    sourceOffset: 0,
  };
  readBody(reader, decoded, DEDUPED_KEYS);
  if (decoded.pair !== undefined) decoded.epoch = reader.required('epoch', 0);
  decoded.sourcePartition = reader.required('sourcePartition', 0);
  decoded.sourceOffset = reader.required('sourceOffset', 0);
  return reader.problem ?? { ok: true, headers: decoded };
}

function encodeBody(headers: BodyHeaders): Record<string, string> {
  const encoded: Record<string, string> = {
    [HEADER.tenant]: headers.tenant,
    [HEADER.protocol]: headers.encoding === undefined ? headers.protocol : headers.protocol + COMPACT_SUFFIX,
    [HEADER.samples]: String(headers.samples),
    [HEADER.receivedAtMs]: String(headers.receivedAtMs),
  };
  if (headers.pair !== undefined) {
    encoded[HEADER.cluster] = headers.pair.cluster;
    encoded[HEADER.replica] = headers.pair.replica;
    if (headers.pair.isGuest === true) encoded[HEADER.guest] = 'true';
  }
  if (headers.shard !== undefined) encoded[HEADER.shard] = String(headers.shard);
  if (headers.isFuture === true) encoded[HEADER.isFuture] = 'true';
  else if (headers.span !== undefined) {
    encoded[HEADER.minTimestampMs] = String(headers.span.minTimestampMs);
    encoded[HEADER.maxTimestampMs] = String(headers.span.maxTimestampMs);
  }
  return encoded;
}

function readBody(reader: HeaderReader, into: Writable<BodyHeaders>, optional: readonly HeaderKey[]): void {
  const pair = readPair(reader);
  const shard = reader.optional('shard');
  into.samples = reader.required('samples', 0);
  if (reader.optional('isFuture') === true) into.isFuture = true;
  const span = into.samples > 0 && into.isFuture !== true ? readSpan(reader) : undefined;
  into.tenant = reader.required('tenant', '');
  readProtocol(reader, into);
  into.receivedAtMs = reader.required('receivedAtMs', 0);
  if (pair !== undefined) into.pair = pair;
  if (shard !== undefined) into.shard = shard;
  if (span !== undefined) into.span = span;
  for (const key of optional) {
    const value = reader.optional(key);
    if (value !== undefined) (into as Record<string, unknown>)[key] = value;
  }
}

function readPair(reader: HeaderReader): HaPair | undefined {
  const cluster = reader.optional('cluster');
  const replica = reader.optional('replica');
  if (cluster !== undefined && replica !== undefined) {
    return reader.optional('guest') === true ? { cluster, replica, isGuest: true } : { cluster, replica };
  }
  if (cluster === undefined && replica !== undefined) reader.fail('cluster', 'there is a replica without a cluster');
  if (cluster !== undefined && replica === undefined) reader.fail('replica', 'there is a cluster without a replica');
  return undefined;
}

function readProtocol(reader: HeaderReader, into: Writable<BodyHeaders>): void {
  const text = reader.required('protocol', '');
  const protocol = withoutEncoding(text);
  if (protocol !== text) into.encoding = 'compact';
  if (protocol === '1.0' || protocol === '2.0') into.protocol = protocol;
  else reader.fail('protocol', `${JSON.stringify(text.slice(0, 40))} is neither "1.0" nor "2.0"`);
}

function withoutEncoding(protocol: string): string {
  return protocol.endsWith(COMPACT_SUFFIX) ? protocol.slice(0, -COMPACT_SUFFIX.length) : protocol;
}

/** Returns the protocol of a record whose other headers may be invalid. It is 1.0 unless the record says 2.0. */
export function bodyProtocolOf(headers: RecordHeaders): BodyProtocol {
  return withoutEncoding(headers[HEADER.protocol] ?? '') === '2.0' ? '2.0' : '1.0';
}

function readSpan(reader: HeaderReader): SampleSpan {
  const minTimestampMs = reader.required('minTimestampMs', 0);
  const maxTimestampMs = reader.required('maxTimestampMs', 0);
  checkTimestamp(reader, 'minTimestampMs', minTimestampMs);
  checkTimestamp(reader, 'maxTimestampMs', maxTimestampMs);
  if (minTimestampMs > maxTimestampMs) {
    reader.fail('minTimestampMs', `${minTimestampMs} is after ${HEADER.maxTimestampMs} ${maxTimestampMs}`);
  }
  return { minTimestampMs, maxTimestampMs };
}

function checkTimestamp(reader: HeaderReader, key: HeaderKey, timestampMs: number): void {
  if (Math.abs(timestampMs) > MAX_TIMESTAMP_MS) reader.fail(key, `${timestampMs} is beyond 2^52 ms`);
}
