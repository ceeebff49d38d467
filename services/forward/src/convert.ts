import type { Claim, LogRecord, OutgoingRecord } from '@tandem/log';
import { rejectRecord } from '@tandem/records';

export interface RejectReason {
  /** `unreadable` records could not be converted, and `refused` records were permanently rejected by the target. */
  readonly code: 'unreadable' | 'refused';
  /** Human-readable explanation. */
  readonly detail: string;
}

export interface Rejected {
  readonly record: LogRecord;
  readonly reason: RejectReason;
  /** The samples that the target certainly lacks, and those that it may lack too. */
  readonly samples: number;
  readonly unconfirmed: number;
  /** Whether the target has kept a part of the record, without saying which. */
  readonly isPartial: boolean;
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
