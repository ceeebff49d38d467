import type { LogRecord, RecordReader } from '@tandem/log';

/** Returns all records of a partition, in a form that compares equal across drivers. */
export async function contents(log: RecordReader, name: string, partition: number): Promise<readonly LogRecord[]> {
  const { start: from, end } = await log.bounds(name, partition);
  const all: LogRecord[] = [];
  for await (const { records } of log.read({ topic: name, partition, from, until: end })) all.push(...records);
  const copyOf = (bytes: Uint8Array | null): Buffer | null => bytes && Buffer.from(bytes);
  return all.map(({ offset, timestampMs, key, value, headers }) => ({
    offset,
    timestampMs,
    headers: { ...headers },
    key: copyOf(key),
    value: copyOf(value),
  }));
}
