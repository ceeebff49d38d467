import type { ReadRequest, RecordReader } from './log.ts';
import type { LogRecord } from './record.ts';
import { LogError } from './log-error.ts';

/** A partition to read, and a signal that ends the read. */
export interface PartitionSource {
  readonly topic: string;
  readonly partition: number;
  readonly signal: AbortSignal;
  /** See {@link ReadRequest.withMoved}. */
  readonly withMoved?: boolean;
  /** See {@link ReadRequest.failsPastEnd}. */
  readonly failsPastEnd?: boolean;
}

/**
 * Returns the last visible record below an offset, if any.
 *
 * @param knownStart the partition's start, if the caller has just fetched it
 */
export async function lastRecordBefore(
  reader: Pick<RecordReader, 'read' | 'bounds'>,
  source: PartitionSource,
  offset: number,
  knownStart?: number,
): Promise<LogRecord | undefined> {
  const start = knownStart ?? (await reader.bounds(source.topic, source.partition)).start;
  // Transaction markers and aborted records leave gaps in the offsets, so widen the range until it holds a record.
  for (let span = 4; ; span *= 8) {
    const from = Math.max(start, offset - span);
    let last: LogRecord | undefined;
    for await (const batch of reader.read({ ...source, from, until: offset })) {
      last = batch.records.findLast((record) => record.offset < offset) ?? last;
    }
    source.signal.throwIfAborted();
    if (last !== undefined || from <= start) return last;
  }
}

/** Returns the first visible record in `[from, until)`, if any. */
export async function firstRecordFrom(
  reader: Pick<RecordReader, 'read'>,
  source: PartitionSource,
  range: { readonly from: number; readonly until: number },
): Promise<LogRecord | undefined> {
  for await (const batch of reader.read({ ...source, ...range, maxBatchBytes: 1 })) {
    const first = batch.records.find((record) => record.offset >= range.from);
    if (first !== undefined) return first;
  }
  source.signal.throwIfAborted();
  return undefined;
}

/**
 * Applies every record acknowledged before the call, and possibly newer ones. On a compacted topic it sees every key
 * that existed.
 *
 * @returns the offset to resume from
 */
export async function readToBarrier(
  reader: Pick<RecordReader, 'read' | 'bounds'>,
  source: PartitionSource,
  from: number,
  apply: (record: LogRecord) => void,
): Promise<number> {
  const { end } = await reader.bounds(source.topic, source.partition);
  let next = from;
  for await (const batch of reader.read({ ...source, from, until: end, catchUp: true })) {
    for (const record of batch.records) apply(record);
    next = batch.nextOffset;
  }
  return Math.max(next, end);
}

/** Whether a topic exists, and its first partition has ever had a record. @throws {LogError} */
export async function hasRecords(reader: Pick<RecordReader, 'bounds'>, topic: string): Promise<boolean> {
  try {
    return (await reader.bounds(topic, 0)).end > 0;
  } catch (error) {
    if (error instanceof LogError && error.reason === 'unknown-topic') return false;
    throw error;
  }
}

/** Returns the offset at which a driver should end a read, given the partition's current end. */
export function endOfRead({ until = Infinity, catchUp = false }: ReadRequest, partitionEnd: number): number {
  return catchUp ? Math.max(until, partitionEnd) : until;
}
