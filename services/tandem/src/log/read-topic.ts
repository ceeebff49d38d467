import { LogError, type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';

const CONCURRENT_PARTITIONS = 8;

interface ReadTopicRequest {
  readonly topic: string;
  /** The append time to start from, Unix ms. The default is the start of the topic. */
  readonly fromMs?: number | undefined;
  /** Called for every record, in order within each partition. */
  readonly apply: (record: LogRecord, partition: number) => void;
}

/**
 * Reads all partitions of a topic, including every record acknowledged before the call.
 *
 * @throws {LogError} `unknown-topic`
 */
export async function readTopic(reader: RecordReader, request: ReadTopicRequest): Promise<void> {
  const partitions = await partitionCount(reader, request.topic);
  const controller = new AbortController();
  const remaining = Array.from({ length: partitions }, (_, partition) => partition).values();
  const work = async (): Promise<void> => {
    for (const partition of remaining) await readPartition(reader, request, partition, controller.signal);
  };
  try {
    await Promise.all(Array.from({ length: Math.min(CONCURRENT_PARTITIONS, partitions) }, work));
  } finally {
    controller.abort();
  }
}

async function readPartition(
  reader: RecordReader,
  { topic, fromMs, apply }: ReadTopicRequest,
  partition: number,
  signal: AbortSignal,
): Promise<void> {
  const from =
    fromMs === undefined
      ? (await reader.bounds(topic, partition)).start
      : await reader.offsetAt(topic, partition, fromMs);
  await readToBarrier(reader, { topic, partition, signal }, from, (record) => {
    apply(record, partition);
  });
}

async function partitionCount(reader: RecordReader, topic: string): Promise<number> {
  try {
    return await reader.partitions(topic);
  } catch (cause) {
    if (!(cause instanceof LogError) || cause.reason !== 'unknown-topic') throw cause;
    const hint = 'check stream.kafka.topic_prefix, or run "tandem topics create"';
    throw new LogError('unknown-topic', `cannot read topic "${topic}": the log does not have it; ${hint}`);
  }
}
