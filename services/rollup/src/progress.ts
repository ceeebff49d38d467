import { rollupProgressRecord } from '@tandem/records';
import { lastRecordBefore, type PartitionSource, type RecordReader } from '@tandem/log';

/** Reads the time of each group's last evaluation (Unix ms) in a partition of `rollups`, by group id. */
export async function progressOf(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  source: PartitionSource,
): Promise<ReadonlyMap<string, number>> {
  const { end } = await log.bounds(source.topic, source.partition);
  const last = await lastRecordBefore(log, source, end);
  const decoded = last === undefined ? undefined : rollupProgressRecord.decode(last);
  return new Map(decoded?.ok === true ? Object.entries(decoded.value.groups) : []);
}

/** Reads each group's last evaluation that all partitions have. A group missing from any partition is omitted. */
export async function progressOfAll(
  log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>,
  { topic, signal }: Pick<PartitionSource, 'topic' | 'signal'>,
): Promise<ReadonlyMap<string, number>> {
  const partitions = Array.from({ length: await log.partitions(topic) }, (_, partition) => partition);
  const [first, ...others] = await Promise.all(
    partitions.map((partition) => progressOf(log, { topic, partition, signal })),
  );
  const common = [...(first ?? [])].map(([group, timeMs]) => {
    const all = [timeMs, ...others.map((other) => other.get(group) ?? -Infinity)];
    return [group, Math.min(...all)] as const;
  });
  return new Map(common.filter(([, timeMs]) => timeMs > -Infinity));
}
