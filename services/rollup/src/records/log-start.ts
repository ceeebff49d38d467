import { firstRecordFrom, type PartitionSource, type RecordReader } from '@tandem/log';

/** Returns the append time of a partition's oldest record (Unix ms), −∞ if none was removed, and ∞ if all were. */
export async function readRetainedFromMs(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  { topic, partition, signal }: PartitionSource,
): Promise<number> {
  const { start: from, end: until } = await log.bounds(topic, partition);
  if (from === 0) return -Infinity;
  const first = await firstRecordFrom(log, { topic, partition, signal, withMoved: true }, { from, until });
  return first?.timestampMs ?? Infinity;
}
