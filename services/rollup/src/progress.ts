import { rollupProgressRecord } from '@tandem/records';
import { lastRecordBefore, type PartitionSource, type RecordReader } from '@tandem/log';

/** The last evaluation of each group of rules that is in a partition of `rollups`, Unix ms, by its identity. */
export async function progressOf(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  source: PartitionSource,
): Promise<ReadonlyMap<string, number>> {
  const { end } = await log.bounds(source.topic, source.partition);
  const last = await lastRecordBefore(log, source, end);
  const decoded = last === undefined ? undefined : rollupProgressRecord.decode(last);
  return new Map(decoded?.ok === true ? Object.entries(decoded.value.groups) : []);
}

/** The evaluations that every partition of `rollups` has: of a group that one of them does not know, none. */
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
