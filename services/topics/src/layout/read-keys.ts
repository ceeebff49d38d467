import type { LogRecord, RecordReader } from '@tandem/log';
import { CARRIED_KIND, HEADER, isBody, partitionOfBody } from '@tandem/records';

export interface KeysToRead {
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
  const used = new Set(keys.map((key) => partitionOfBody(key, partitions)));
  const wanted = new Set(keys.map(keyText));
  const isWanted = (key: Uint8Array): boolean => wanted.has(keyText(key));
  const readers = Array.from(used, (partition) => readPartition(log, source, partition, isWanted));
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

/** Yields the bodies of one partition whose keys are wanted. */
export async function* readPartition(
  log: RecordReader,
  { topic, fromMs, signal }: KeysToRead,
  partition: number,
  isWanted: (key: Uint8Array) => boolean,
): AsyncGenerator<LogRecord, void> {
  const from = await log.offsetAt(topic, partition, fromMs);
  const { end } = await log.bounds(topic, partition);
  for await (const { records } of log.read({ topic, partition, from, until: end, signal })) {
    yield* records.filter(({ key, headers }) => key !== null && hasSamples(headers) && isWanted(key));
  }
  signal.throwIfAborted();
}

/** What the last change has copied must be copied again if the next one follows soon. */
function hasSamples(headers: LogRecord['headers']): boolean {
  return isBody(headers) || headers[HEADER.kind] === CARRIED_KIND;
}

/** All of Tandem's keys are valid UTF-8. */
export function keyText(key: Uint8Array): string {
  return Buffer.from(key).toString();
}
