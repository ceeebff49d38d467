import { type LogRecord, partitionOf, type RecordReader } from '@tandem/log';
import { isBody } from '@tandem/records';

interface KeysToRead {
  readonly topic: string;
  /** Log time, Unix ms. */
  readonly fromMs: number;
  readonly signal: AbortSignal;
}

const BATCH_BYTES = 4_194_304;

/**
 * Yields the bodies of several keys in batches, in the order of log time. The shards of a cluster may each have a part
 * of a scrape, and dedup must get those parts together.
 */
export async function* readKeys(
  log: RecordReader,
  source: KeysToRead,
  keys: readonly Uint8Array[],
): AsyncGenerator<readonly LogRecord[]> {
  const partitions = await log.partitions(source.topic);
  const used = new Set(keys.map((key) => partitionOf(key, partitions)));
  const readers = Array.from(used, (partition) => readPartition(log, source, partition, keys));
  try {
    const heads = new Map<AsyncGenerator<LogRecord, void>, LogRecord>();
    const advance = async (reader: AsyncGenerator<LogRecord, void>): Promise<void> => {
      const next = await reader.next();
      if (next.done === true) heads.delete(reader);
      else heads.set(reader, next.value);
    };
    for (const reader of readers) await advance(reader);
    const batch: LogRecord[] = [];
    let bytes = 0;
    while (heads.size > 0) {
      const [reader, record] = [...heads].reduce((a, b) => (b[1].timestampMs < a[1].timestampMs ? b : a));
      batch.push(record);
      bytes += record.value?.length ?? 0;
      await advance(reader);
      if (bytes < BATCH_BYTES && heads.size > 0) continue;
      yield batch.splice(0);
      bytes = 0;
    }
  } finally {
    await Promise.all(readers.map((reader) => reader.return()));
  }
}

async function* readPartition(
  log: RecordReader,
  { topic, fromMs, signal }: KeysToRead,
  partition: number,
  keys: readonly Uint8Array[],
): AsyncGenerator<LogRecord, void> {
  const isWanted = ({ key, headers }: LogRecord): boolean =>
    key !== null && isBody(headers) && keys.some((wanted) => Buffer.compare(key, wanted) === 0);
  const from = await log.offsetAt(topic, partition, fromMs);
  const { end } = await log.bounds(topic, partition);
  for await (const { records } of log.read({ topic, partition, from, until: end, signal })) {
    yield* records.filter(isWanted);
  }
  signal.throwIfAborted();
}
