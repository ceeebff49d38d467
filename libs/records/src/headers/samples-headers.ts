import type { RecordHeaders } from '@tandem/log';

import { HEADER, isReadableVersion, RECORD_VERSION } from './common.ts';
import { HeaderReader, type HeaderResult } from './header-reader.ts';

/** Remote-write version: `1.0` is `prometheus.WriteRequest`, `2.0` is `io.prometheus.write.v2.Request`. */
export type BodyProtocol = '1.0' | '2.0';

/**
 * A writer adds this to the header `protocol` if the value is compact. An older build would ignore a new header, but it
 * rejects an unknown protocol, so it never sends a compact value to a store.
 */
const COMPACT_SUFFIX = '+compact';

/** Identifies a member of an HA pair. Neither name is empty. */
export interface HaPair {
  readonly cluster: string;
  readonly replica: string;
}

/** Oldest and newest sample of a body, Unix ms. */
export interface SampleSpan {
  readonly minTimestampMs: number;
  readonly maxTimestampMs: number;
}

/** Timestamps are bounded in both directions, so that the difference of any two is a safe integer. */
const MAX_TIMESTAMP_MS = 2 ** 52 - 1;

/** A record lists at most this many down targets. */
export const MAX_DOWN_TARGETS = 64;

/** The headers of a `samples` record describe its body, so readers need not decompress it. */
export interface SamplesHeaders {
  readonly tenant: string;
  /** Absent if the record is not deduplicated, because its series lack an HA label or it holds only metadata. */
  readonly pair?: HaPair;
  /** Set only for a spread cluster. */
  readonly shard?: number;
  readonly protocol: BodyProtocol;
  /** Absent if the value is a snappy block. */
  readonly encoding?: 'compact';
  /** Samples and native histograms in the body; 0 for metadata or exemplars alone. */
  readonly samples: number;
  /** Absent exactly when `samples` is 0. */
  readonly span?: SampleSpan;
  /** Arrival time on ingest's clock, Unix ms. */
  readonly receivedAtMs: number;
  /** Hashes (16 hexadecimal digits) of the targets whose `up` is 0 in this body. */
  readonly downTargets: readonly string[];
  /** Number of `up` samples, and of `up` samples with value 0. Absent means zero. */
  readonly upSamples?: number;
  readonly downSamples?: number;
  /** Name of the replica label, if the tenant overrides the default HA labels. */
  readonly replicaLabel?: string;
  /** Ingest has just started or recovered, so other senders may not have retried their requests yet. */
  readonly resumed?: true;
  /** The sender's requests may overtake each other, even with samples of one series. */
  readonly unordered?: true;
  /** Samples that ingest has removed from the body, because their series are over a limit. */
  readonly overLimit?: number;
  /** The size that a compact value had as a snappy block. It helps to recognise a request that is sent again. */
  readonly snappyBytes?: number;
  /** The target of each sample, and when each was scraped, as `formatRuns` writes them. They spare a look at the body. */
  readonly targets?: string;
  readonly scrapes?: string;
  /** The metrics of a 1.0 body that earlier metadata has declared as counters, as `formatCounters` writes them. */
  readonly counters?: string;
}

export function encodeSamplesHeaders(headers: SamplesHeaders): RecordHeaders {
  const encoded = encodeCommon(headers);
  if (headers.downTargets.length > 0) {
    encoded[HEADER.downTargets] = headers.downTargets.slice(0, MAX_DOWN_TARGETS).join(',');
  }
  const { upSamples = 0, downSamples = 0 } = headers;
  if (upSamples > 0) encoded[HEADER.upSamples] = String(upSamples);
  if (downSamples > 0) encoded[HEADER.downSamples] = String(downSamples);
  if (headers.replicaLabel !== undefined) encoded[HEADER.replicaLabel] = headers.replicaLabel;
  if (headers.resumed) encoded[HEADER.resumed] = 'true';
  if (headers.overLimit !== undefined) encoded[HEADER.overLimit] = String(headers.overLimit);
  if (headers.unordered) encoded[HEADER.unordered] = 'true';
  if (headers.snappyBytes !== undefined) encoded[HEADER.snappyBytes] = String(headers.snappyBytes);
  if (headers.targets !== undefined) encoded[HEADER.targets] = headers.targets;
  if (headers.scrapes !== undefined) encoded[HEADER.scrapes] = headers.scrapes;
  if (headers.counters !== undefined) encoded[HEADER.counters] = headers.counters;
  return encoded;
}

/** Decodes the headers of a `samples` record, ignoring unknown ones. */
export function decodeSamplesHeaders(headers: RecordHeaders): HeaderResult<SamplesHeaders> {
  const reader = new HeaderReader(headers);
  const upSamples = reader.integer(HEADER.upSamples, 0);
  const downSamples = reader.integer(HEADER.downSamples, 0);
  const replicaLabel = reader.text(HEADER.replicaLabel);
  const decoded: Writable<SamplesHeaders> = {
    tenant: '',
    protocol: '1.0',
    samples: 0,
    receivedAtMs: 0,
    downTargets: NO_TARGETS,
  };
  readCommon(reader, decoded);
  decoded.downTargets = readDownTargets(reader);
  if (upSamples !== undefined) decoded.upSamples = upSamples;
  if (downSamples !== undefined) decoded.downSamples = downSamples;
  if (replicaLabel !== undefined) decoded.replicaLabel = replicaLabel;
  if (reader.text(HEADER.resumed) === 'true') decoded.resumed = true;
  if (reader.text(HEADER.unordered) === 'true') decoded.unordered = true;
  const overLimit = reader.integer(HEADER.overLimit, 0);
  if (overLimit !== undefined) decoded.overLimit = overLimit;
  const snappyBytes = reader.integer(HEADER.snappyBytes, 0);
  if (snappyBytes !== undefined) decoded.snappyBytes = snappyBytes;
  const targets = reader.text(HEADER.targets);
  if (targets !== undefined) decoded.targets = targets;
  const scrapes = reader.text(HEADER.scrapes);
  if (scrapes !== undefined) decoded.scrapes = scrapes;
  const counters = reader.text(HEADER.counters);
  if (counters !== undefined) decoded.counters = counters;
  return reader.problem ?? { ok: true, headers: decoded };
}

/** The reasons for which dedup emits samples that did not pass on arrival. */
export const MERGE_REASONS = {
  elected: 'the elected replica has the next scrape of its target',
  stays: 'its target stays with the replica that had the last scrape',
  missed: 'the source of its target missed a scrape that this replica has',
  ended: 'no replica continues its target',
  hole: 'no replica has the scrapes of its target before it',
  earlier: 'this replica had its target before the elected one',
  'standby-only': 'only a standby has its target',
  lacking: 'its target moved to a replica that lacks the series',
  orphan: 'the only replica that had its target is gone',
} as const;

export type MergeReason = keyof typeof MERGE_REASONS;

/** The headers of a `deduped` record. `pair.replica` sent its samples, and need not be the elected replica. */
export interface DedupedHeaders extends CommonHeaders {
  /** Epoch of the election that admitted the record. It is set exactly when `pair` is. */
  readonly epoch?: number;
  /** Position of the source record in `samples`. All parts of a split body share it. */
  readonly sourcePartition: number;
  readonly sourceOffset: number;
  /**
   * Newest sample in all earlier records of this partition, Unix ms. A newer sample cannot duplicate any of them,
   * which bounds how far back recovery must read.
   */
  readonly highTimestampMs?: number;
  /**
   * Offset in `samples` at which dedup decided to emit the record. It is set on records that fill a hole or have waited
   * for that.
   */
  readonly fill?: number;
  /** This is absent if the samples passed on arrival, or if a later version has a reason that this one lacks. */
  readonly reason?: MergeReason;
  /** The newest timestamp that the replica had sent by then, Unix ms. It shows how far each sample is delayed. */
  readonly seenTimestampMs?: number;
  /** The partition's latest watermark before this record, Unix ms. */
  readonly watermarkMs?: number;
  /** The oldest sample of this key that dedup holds back, and that the pace of its series does not announce. Unix ms. */
  readonly heldFromMs?: number;
  /** The oldest such stale marker, which concerns only a series that has no later sample. Unix ms. */
  readonly heldMarkerMs?: number;
  /** The watermark of its key alone, while other keys hold that of the partition back. */
  readonly ownWatermarkMs?: number;
  /**
   * Set while this key works through a backlog. Its in-order samples up to this time are in this record or before it.
   * Unix ms.
   */
  readonly behindMs?: number;
  /** The record holds only samples that are older than their series' latest and were not emitted before. */
  readonly outOfOrder?: true;
}

export function encodeDedupedHeaders(headers: DedupedHeaders): RecordHeaders {
  const encoded = encodeCommon(headers);
  if (headers.epoch !== undefined) encoded[HEADER.epoch] = String(headers.epoch);
  encoded[HEADER.sourcePartition] = String(headers.sourcePartition);
  encoded[HEADER.sourceOffset] = String(headers.sourceOffset);
  if (headers.highTimestampMs !== undefined) encoded[HEADER.highTimestamp] = String(headers.highTimestampMs);
  if (headers.fill !== undefined) encoded[HEADER.fill] = String(headers.fill);
  if (headers.reason !== undefined) encoded[HEADER.reason] = headers.reason;
  if (headers.seenTimestampMs !== undefined) encoded[HEADER.seenTimestamp] = String(headers.seenTimestampMs);
  if (headers.watermarkMs !== undefined) encoded[HEADER.watermark] = String(headers.watermarkMs);
  if (headers.heldFromMs !== undefined) encoded[HEADER.heldFrom] = String(headers.heldFromMs);
  if (headers.heldMarkerMs !== undefined) encoded[HEADER.heldMarker] = String(headers.heldMarkerMs);
  if (headers.ownWatermarkMs !== undefined) encoded[HEADER.ownWatermark] = String(headers.ownWatermarkMs);
  if (headers.behindMs !== undefined) encoded[HEADER.behind] = String(headers.behindMs);
  if (headers.outOfOrder === true) encoded[HEADER.outOfOrder] = 'true';
  return encoded;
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
  readCommon(reader, decoded);
  const epoch = decoded.pair === undefined ? undefined : reader.requiredInteger(HEADER.epoch, 1);
  const highTimestampMs = reader.integer(HEADER.highTimestamp);
  const fill = reader.integer(HEADER.fill, 0);
  const seenTimestampMs = reader.integer(HEADER.seenTimestamp);
  const watermarkMs = reader.integer(HEADER.watermark);
  const heldFromMs = reader.integer(HEADER.heldFrom);
  const ownWatermarkMs = reader.integer(HEADER.ownWatermark);
  const heldMarkerMs = reader.integer(HEADER.heldMarker);
  const behindMs = reader.integer(HEADER.behind);
  decoded.sourcePartition = reader.requiredInteger(HEADER.sourcePartition, 0);
  decoded.sourceOffset = reader.requiredInteger(HEADER.sourceOffset, 0);
  if (epoch !== undefined) decoded.epoch = epoch;
  if (highTimestampMs !== undefined) decoded.highTimestampMs = highTimestampMs;
  if (fill !== undefined) decoded.fill = fill;
  const reason = reader.text(HEADER.reason) ?? '';
  if (isMergeReason(reason)) decoded.reason = reason;
  if (seenTimestampMs !== undefined) decoded.seenTimestampMs = seenTimestampMs;
  if (watermarkMs !== undefined) decoded.watermarkMs = watermarkMs;
  if (heldFromMs !== undefined) decoded.heldFromMs = heldFromMs;
  if (ownWatermarkMs !== undefined) decoded.ownWatermarkMs = ownWatermarkMs;
  if (heldMarkerMs !== undefined) decoded.heldMarkerMs = heldMarkerMs;
  if (behindMs !== undefined) decoded.behindMs = behindMs;
  if (reader.text(HEADER.outOfOrder) === 'true') decoded.outOfOrder = true;
  return reader.problem ?? { ok: true, headers: decoded };
}

function isMergeReason(text: string): text is MergeReason {
  return text !== '' && Object.hasOwn(MERGE_REASONS, text);
}

/** Headers are decoded for every record, and assignment is several times faster than object spread. */
type Writable<T> = { -readonly [Property in keyof T]: T[Property] };

type CommonHeaders = Omit<
  SamplesHeaders,
  | 'downTargets'
  | 'upSamples'
  | 'downSamples'
  | 'replicaLabel'
  | 'resumed'
  | 'unordered'
  | 'overLimit'
  | 'snappyBytes'
  | 'targets'
  | 'scrapes'
  | 'counters'
>;

function encodeCommon(headers: CommonHeaders): Record<string, string> {
  const encoded: Record<string, string> = {
    [HEADER.version]: String(RECORD_VERSION),
    [HEADER.tenant]: headers.tenant,
    [HEADER.protocol]: headers.encoding === undefined ? headers.protocol : headers.protocol + COMPACT_SUFFIX,
    [HEADER.samples]: String(headers.samples),
    [HEADER.receivedAt]: String(headers.receivedAtMs),
  };
  if (headers.pair !== undefined) {
    encoded[HEADER.cluster] = headers.pair.cluster;
    encoded[HEADER.replica] = headers.pair.replica;
  }
  if (headers.shard !== undefined) encoded[HEADER.shard] = String(headers.shard);
  if (headers.span !== undefined) {
    encoded[HEADER.minTimestamp] = String(headers.span.minTimestampMs);
    encoded[HEADER.maxTimestamp] = String(headers.span.maxTimestampMs);
  }
  return encoded;
}

function readCommon(reader: HeaderReader, into: Writable<CommonHeaders>): void {
  readVersion(reader);
  const pair = readPair(reader);
  const shard = reader.integer(HEADER.shard, 0);
  into.samples = reader.requiredInteger(HEADER.samples, 0);
  const span = into.samples > 0 ? readSpan(reader) : undefined;
  into.tenant = reader.requiredText(HEADER.tenant);
  readProtocol(reader, into);
  into.receivedAtMs = reader.requiredInteger(HEADER.receivedAt);
  if (pair !== undefined) into.pair = pair;
  if (shard !== undefined) into.shard = shard;
  if (span !== undefined) into.span = span;
}

function readVersion(reader: HeaderReader): void {
  const version = reader.requiredInteger(HEADER.version);
  if (!isReadableVersion(version)) {
    reader.fail(HEADER.version, `version ${version} is too far from ${RECORD_VERSION}, the version of this reader`);
  }
}

function readPair(reader: HeaderReader): HaPair | undefined {
  const cluster = reader.text(HEADER.cluster);
  const replica = reader.text(HEADER.replica);
  if (cluster !== undefined && replica !== undefined) return { cluster, replica };
  if (cluster === undefined && replica !== undefined)
    reader.fail(HEADER.cluster, 'there is a replica without a cluster');
  if (cluster !== undefined && replica === undefined)
    reader.fail(HEADER.replica, 'there is a cluster without a replica');
  return undefined;
}

function readProtocol(reader: HeaderReader, into: Writable<CommonHeaders>): void {
  const text = reader.requiredText(HEADER.protocol);
  const protocol = withoutEncoding(text);
  if (protocol !== text) into.encoding = 'compact';
  if (protocol === '1.0' || protocol === '2.0') into.protocol = protocol;
  else reader.fail(HEADER.protocol, `${JSON.stringify(text.slice(0, 40))} is neither "1.0" nor "2.0"`);
}

function withoutEncoding(protocol: string): string {
  return protocol.endsWith(COMPACT_SUFFIX) ? protocol.slice(0, -COMPACT_SUFFIX.length) : protocol;
}

/** Returns the protocol of a record whose other headers may be invalid. It is 1.0 unless the record says 2.0. */
export function bodyProtocolOf(headers: RecordHeaders): BodyProtocol {
  return withoutEncoding(headers[HEADER.protocol] ?? '') === '2.0' ? '2.0' : '1.0';
}

function readSpan(reader: HeaderReader): SampleSpan {
  const minTimestampMs = reader.requiredInteger(HEADER.minTimestamp);
  const maxTimestampMs = reader.requiredInteger(HEADER.maxTimestamp);
  checkTimestamp(reader, HEADER.minTimestamp, minTimestampMs);
  checkTimestamp(reader, HEADER.maxTimestamp, maxTimestampMs);
  if (minTimestampMs > maxTimestampMs) {
    reader.fail(HEADER.minTimestamp, `${minTimestampMs} is after ${HEADER.maxTimestamp} ${maxTimestampMs}`);
  }
  return { minTimestampMs, maxTimestampMs };
}

function checkTimestamp(reader: HeaderReader, header: string, timestampMs: number): void {
  if (Math.abs(timestampMs) > MAX_TIMESTAMP_MS) reader.fail(header, `${timestampMs} is beyond 2^52 ms`);
}

const NO_TARGETS: readonly string[] = [];
const TARGET_HASH = /^[0-9a-f]{16}$/;

function readDownTargets(reader: HeaderReader): readonly string[] {
  const text = reader.text(HEADER.downTargets);
  if (text === undefined) return NO_TARGETS;
  const targets = text.split(',', MAX_DOWN_TARGETS + 1);
  if (targets.length > MAX_DOWN_TARGETS) reader.fail(HEADER.downTargets, `more than ${MAX_DOWN_TARGETS} targets`);
  if (!targets.every((target) => TARGET_HASH.test(target))) {
    reader.fail(HEADER.downTargets, 'a target is not 16 hexadecimal digits');
  }
  return targets;
}
