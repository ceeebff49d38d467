import { lastRecordBefore, type LogRecord, type PartitionSource, type RecordReader } from '@tandem/log';

export type LastReader = Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
export type TopicSource = Pick<PartitionSource, 'topic' | 'signal'>;

export async function readLast(log: LastReader, source: PartitionSource): Promise<LogRecord | undefined> {
  const { start, end } = await log.bounds(source.topic, source.partition);
  return lastRecordBefore(log, source, end, start);
}

/** Reads the last records of all partitions, in their order. */
export async function readAllLast(log: LastReader, { topic, signal }: TopicSource): Promise<(LogRecord | undefined)[]> {
  const length = await log.partitions(topic);
  return Promise.all(Array.from({ length }, (_, partition) => readLast(log, { topic, partition, signal })));
}
