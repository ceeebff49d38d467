import { forgottenRecord, isSettings, senderRecord } from '@tandem/records';
import {
  partitionOf,
  readToBarrier,
  type LogRecord,
  type OutgoingRecord,
  type RecordAppender,
  type RecordReader,
} from '@tandem/log';

/** From where to where. */
export interface ClustersCopy {
  /** The log by the layout in force. */
  readonly from: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
  readonly topic: string;
  /** The driver, and the topic there that is filled. */
  readonly to: RecordAppender;
  readonly copy: string;
  /** How many partitions that one has: a multiple. */
  readonly partitions: number;
  readonly signal: AbortSignal;
  /** What is written in place of a record; `undefined`: the record itself. */
  readonly instead: (record: LogRecord) => readonly OutgoingRecord[] | undefined;
}

/** Records of one append. */
const AT_ONCE = 500;
const SLASH = '/'.charCodeAt(0);

/** Writes down once more what is known of clusters, each where its key belongs among more partitions. @returns how many records */
export async function copyClusters({
  from,
  topic,
  to,
  copy,
  partitions,
  signal,
  instead,
}: ClustersCopy): Promise<number> {
  const before = await from.partitions(topic);
  let count = 0;
  for (let partition = 0; partition < before; partition++) {
    // Of a compacted topic a reader may be given older records of a key, too.
    const newest = new Map<string, LogRecord>();
    const { start } = await from.bounds(topic, partition);
    await readToBarrier(from, { topic, partition, signal }, start, (record) => {
      if (record.key === null) return;
      const key = Buffer.from(record.key).toString('latin1');
      if (record.value === null) newest.delete(key);
      else newest.set(key, record);
    });
    signal.throwIfAborted();
    const parts = Array.from({ length: partitions / before }, (_, index) => partition + index * before);
    const records = [...newest.values()].flatMap((record) => {
      const { key, value, headers } = record;
      const places = placesOf(record, parts, partitions);
      return instead(record) ?? places.map((place) => ({ topic: copy, partition: place, key, value, headers }));
    });
    for (let at = 0; at < records.length; at += AT_ONCE) await to.append(records.slice(at, at + AT_ONCE));
    count += records.length;
  }
  return count;
}

/** What is about a whole partition is about each that it becomes. */
function placesOf(
  { key, headers }: Pick<LogRecord, 'key' | 'headers'>,
  parts: readonly number[],
  partitions: number,
): readonly number[] {
  if (key === null || isSettings(headers) || forgottenRecord.is(headers)) return parts;
  return [partitionOf(senderRecord.is(headers) ? tenantOf(key) : key, partitions)];
}

/** What is heard of senders of no pair goes where their tenant's metadata goes: the key of that is the beginning of theirs. */
function tenantOf(key: Uint8Array): Uint8Array {
  return key.subarray(0, key.indexOf(SLASH));
}
