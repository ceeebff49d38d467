import { LogError, type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';

const CONCURRENT_PARTITIONS = 8;

/** Clock skew can make a record look older than its cause, so a read by time starts this much earlier. */
export const CLOCK_MARGIN_MS = 60_000;

interface ReadTopicRequest {
  readonly topic: string;
  /** The append time to start from, Unix ms. The default is the start of the topic. */
  readonly fromMs?: number | undefined;
  /** Called for every record, in order within each partition. */
  readonly apply: (record: LogRecord, partition: number) => void;
  /** The next offset of each partition. The read starts there and updates it, so that a later read continues. */
  readonly positions?: Map<number, number>;
  /** Ends the read early, without an error. */
  readonly signal?: AbortSignal;
}

/**
 * Reads all partitions of a topic, including every record acknowledged before the call.
 *
 * @throws {LogError} `unknown-topic`
 */
export async function readTopic(reader: RecordReader, request: ReadTopicRequest): Promise<void> {
  const partitions = await partitionCount(reader, request.topic);
  const controller = new AbortController();
  const stop = (): void => controller.abort();
  request.signal?.addEventListener('abort', stop);
  if (request.signal?.aborted === true) stop();
  const remaining = Array.from({ length: partitions }, (_, partition) => partition).values();
  const work = async (): Promise<void> => {
    for (const partition of remaining) await readPartition(reader, request, partition, controller.signal);
  };
  try {
    await Promise.all(Array.from({ length: Math.min(CONCURRENT_PARTITIONS, partitions) }, work));
  } finally {
    request.signal?.removeEventListener('abort', stop);
    stop();
  }
}

async function readPartition(
  reader: RecordReader,
  { topic, fromMs, apply, positions }: ReadTopicRequest,
  partition: number,
  signal: AbortSignal,
): Promise<void> {
  const from =
    positions?.get(partition) ??
    (fromMs === undefined
      ? (await reader.bounds(topic, partition)).start
      : await reader.offsetAt(topic, partition, fromMs));
  const next = await readToBarrier(reader, { topic, partition, signal }, from, (record) => {
    apply(record, partition);
    positions?.set(partition, record.offset + 1);
  });
  if (!signal.aborted) positions?.set(partition, next);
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

export async function endOffsets(
  log: Pick<RecordReader, 'bounds' | 'partitions'>,
  topic: string,
): Promise<readonly number[]> {
  const partitions = Array.from({ length: await log.partitions(topic) }, (_, partition) => partition);
  return Promise.all(partitions.map(async (partition) => (await log.bounds(topic, partition)).end));
}
