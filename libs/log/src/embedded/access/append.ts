import { freeBuffers } from '@tandem/runtime/buffers';

import { LogError } from '../../log-error.ts';
import { type OutgoingRecord, type Position, transientBufferOf } from '../../record.ts';
import { type EncodedRecord, encodeRecord } from '../files/frame-body.ts';
import type { RowReader } from '../journal/tables.ts';
import type { Transaction } from '../journal/transaction.ts';
import { checkedKey, topicOf } from './topic-catalogue.ts';

interface PreparedRecord extends EncodedRecord {
  readonly source: OutgoingRecord;
  /** The stored bytes before the value. */
  readonly head: Buffer;
}

/** The validated records of one append or commit. */
export interface PreparedRecords {
  readonly records: readonly PreparedRecord[];
  readonly bytes: number;
}

export interface AppendedRecord {
  readonly prepared: PreparedRecord;
  readonly offset: number;
  /** The append time, Unix ms. */
  readonly timeMs: number;
}

/**
 * Validates and encodes records before their transaction, which keeps the time short in which another process can get
 * ahead of it.
 *
 * @throws {LogError} `unknown-topic`, `too-large`
 */
export function prepare(rows: RowReader, sources: readonly OutgoingRecord[]): PreparedRecords {
  let bytes = 0;
  const records = sources.map((source) => {
    const { policy, maxRecordBytes } = topicOf(rows, source.topic);
    const encoded = encodeRecord(checkedKey(rows, source), source, policy === 'compact');
    if (encoded.length > maxRecordBytes) {
      const limit = `the topic's limit is ${maxRecordBytes}`;
      throw new LogError('too-large', `cannot append ${encoded.length} bytes to topic "${source.topic}": ${limit}`);
    }
    bytes += encoded.length;
    return Object.assign(encoded, { source });
  });
  return { records, bytes };
}

/**
 * Adds records to a transaction. Once they are durable, it frees the transient ones, and hands the others to readers
 * unless compaction can remove them.
 */
export function appendAll(
  transaction: Transaction,
  { records }: PreparedRecords,
  handover: { deliver(records: readonly AppendedRecord[]): void },
): Position[] {
  const appended: AppendedRecord[] = [];
  const positions = records.map((prepared) => {
    const { offset, timeMs } = transaction.append(prepared);
    const buffer = transientBufferOf(prepared.source);
    if (buffer !== undefined) transaction.whenDurable.push(() => freeBuffers([buffer]));
    else if (prepared.key === undefined) appended.push({ prepared, offset, timeMs });
    return { topic: prepared.source.topic, partition: prepared.source.partition, offset };
  });
  if (appended.length > 0) transaction.whenDurable.push(() => handover.deliver(appended));
  return positions;
}
