import { lastRecordBefore, type RecordReader } from '@tandem/log';
import { readHeader } from '@tandem/records';
import { Deadline, unlessAborted } from '@tandem/runtime/time';

/** The first requests wait no longer than this for a log that cannot be read. */
const PATIENCE_MS = 2000;

/** Returns the times, Unix ms, that the log and ingest have given the last record of each partition. Never rejects. */
export async function readLastTimes(reader: RecordReader, topic: string): Promise<readonly number[]> {
  const deadline = new Deadline(PATIENCE_MS);
  const { signal } = deadline;
  const timesMs: number[] = [];
  const read = async (_: unknown, partition: number): Promise<void> => {
    const { end } = await reader.bounds(topic, partition);
    const last = await lastRecordBefore(reader, { topic, partition, signal }, end);
    if (last !== undefined) timesMs.push(last.timestampMs, readHeader(last.headers, 'receivedAtMs') ?? 0);
  };
  const reading = reader.partitions(topic).then((length) => Promise.allSettled(Array.from({ length }, read)));
  // An append reports a log that is away. Without these times, ingest believes its clock.
  await unlessAborted(reading, signal).catch(() => undefined);
  deadline.cancel();
  return timesMs;
}
