import type { ReadRequest } from '../log.ts';
import type { LogRecord, RecordBatch } from '../record.ts';

/**
 * Reads a compacted topic as if compaction had run up to `compactedTo`: of the records below that offset, it returns
 * only the last of each key. It reads that range twice, and never hides a record that compaction would keep.
 */
export async function* withoutSuperseded(
  read: (request: ReadRequest) => AsyncIterable<RecordBatch>,
  request: ReadRequest,
  compactedTo: number,
): AsyncGenerator<RecordBatch, void, void> {
  const { topic, partition, from, signal } = request;
  const lastOffsets = new Map<string, number>();
  const ahead = { topic, partition, from, until: compactedTo, ...(signal && { signal }) };
  for await (const { records } of read(ahead)) {
    for (const { key, offset } of records) if (key !== null) lastOffsets.set(textOf(key), offset);
  }
  const isKept = ({ key, offset }: LogRecord): boolean =>
    key === null || offset >= compactedTo || offset >= (lastOffsets.get(textOf(key)) ?? offset);
  for await (const batch of read(request)) {
    yield lastOffsets.size === 0 ? batch : { ...batch, records: batch.records.filter(isKept) };
    if (batch.nextOffset >= compactedTo) lastOffsets.clear();
  }
}

function textOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}
