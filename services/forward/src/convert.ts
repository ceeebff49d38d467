import type { Claim, LogRecord, OutgoingRecord } from '@tandem/log';
import { decodeDedupedHeaders, rejectRecord } from '@tandem/records';
import { compress, decompress, throwIfNoMemory, toV1, type WantsMetadata } from '@tandem/remote-write';

/** A record converted to remote write 1.0. */
export interface Body {
  readonly ok: true;
  /** Snappy block. */
  readonly body: Uint8Array;
  readonly samples: number;
  /** Histograms that 1.0 cannot carry. */
  readonly droppedHistograms: number;
}

/** A record that cannot be converted. The detail is stored in `rejects`. */
export interface Unreadable {
  readonly ok: false;
  readonly detail: string;
  readonly samples: number;
}

/**
 * Converts a record's body to remote write 1.0. A 1.0 body is returned unchanged.
 *
 * @throws {NoMemoryError} so that the record is reread instead of rejected
 */
export function buildBody(record: LogRecord, maxDecodedBytes: number, wantsMetadata: WantsMetadata): Body | Unreadable {
  const decoded = decodeDedupedHeaders(record.headers);
  if (!decoded.ok) return { ok: false, detail: decoded.problem, samples: 0 };
  const { samples, protocol } = decoded.headers;
  if (record.value === null) return { ok: false, detail: 'the record has no value', samples };
  if (protocol === '1.0') return { ok: true, body: record.value, samples, droppedHistograms: 0 };
  const inflated = decompress(record.value, maxDecodedBytes);
  if (!inflated.ok) throwIfNoMemory(inflated.problem);
  if (!inflated.ok) return { ok: false, detail: inflated.problem.message, samples };
  const transcoded = toV1(inflated.data, undefined, wantsMetadata);
  if (!transcoded.ok) throwIfNoMemory(transcoded.problem);
  if (!transcoded.ok) return { ok: false, detail: transcoded.problem.message, samples };
  const { droppedHistograms } = transcoded;
  return { ok: true, body: compress(transcoded.body), samples: samples - droppedHistograms, droppedHistograms };
}

export interface RejectReason {
  /** `unreadable` records could not be converted, and `refused` records were permanently rejected by the target. */
  readonly code: 'unreadable' | 'refused';
  /** Human-readable explanation. */
  readonly detail: string;
}

export interface RejectContext {
  readonly claim: Pick<Claim, 'topic' | 'partition'>;
  readonly target: string;
  /** Full name of the `rejects` topic. */
  readonly topic: string;
  readonly maxRecordBytes: number;
}

const encoder = new TextEncoder();

/** Wraps a record and the reason for the `rejects` topic. */
export function buildReject(record: LogRecord, reason: RejectReason, context: RejectContext): OutgoingRecord {
  const { claim, target, topic, maxRecordBytes } = context;
  const reject = {
    by: `forward/${target}`,
    reason: reason.code,
    detail: reason.detail,
    sourceTopic: claim.topic,
    sourcePartition: claim.partition,
    sourceOffset: record.offset,
    timestampMs: record.timestampMs,
    key: record.key,
    headers: record.headers,
    value: record.value,
  };
  return {
    topic,
    partition: claim.partition,
    key: encoder.encode(claim.topic),
    ...rejectRecord.encode(reject, maxRecordBytes),
  };
}
