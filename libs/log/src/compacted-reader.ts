import type { PartitionBounds, ReadRequest, RecordReader } from './log.ts';
import type { LogRecord, RecordBatch } from './record.ts';

interface View {
  readonly start: number;
  /** The keys that have been returned with a value, as Latin-1. */
  readonly keys: Set<string>;
  /** No tombstone below this offset is missing. */
  checkedTo: number;
  timestampMs: number;
}

/**
 * Reads compacted topics for one consumer that keeps their state in memory. Compaction removes a tombstone after a
 * while, so a consumer that was away would keep the key for ever. If records were removed before they were read, this
 * reader compares the keys with those that are left, and returns the missing tombstones.
 *
 * Each read of a partition must continue the previous one.
 */
export class CompactedReader implements Pick<RecordReader, 'read' | 'bounds'> {
  readonly #reader: Pick<RecordReader, 'read' | 'bounds'>;
  readonly #views = new Map<string, View>();

  constructor(reader: Pick<RecordReader, 'read' | 'bounds'>) {
    this.#reader = reader;
  }

  bounds(topic: string, partition: number): Promise<PartitionBounds> {
    return this.#reader.bounds(topic, partition);
  }

  async *read(request: ReadRequest): AsyncGenerator<RecordBatch> {
    const view = this.#viewOf(request);
    let position = request.from;
    for await (const batch of this.#reader.read({ ...request, reportsCompaction: true })) {
      if (batch.isCompacted === true && batch.nextOffset > view.checkedTo) {
        const gone = await this.#keysGone(view, request, batch.end);
        if (request.signal?.aborted === true) return;
        const { timestampMs } = view;
        const tombstone = { offset: position - 1, timestampMs, value: null, headers: {} };
        const records = gone.map((key) => ({ ...tombstone, key: Buffer.from(key, 'latin1') }));
        if (records.length > 0) yield { ...batch, records, nextOffset: position };
        for (const key of gone) view.keys.delete(key);
        view.checkedTo = batch.end;
      }
      for (const record of batch.records) note(view, record);
      position = batch.nextOffset;
      yield batch;
    }
  }

  #viewOf({ topic, partition, from }: ReadRequest): View {
    const key = `${partition} ${topic}`;
    const view = this.#views.get(key) ?? { start: from, keys: new Set(), checkedTo: 0, timestampMs: 0 };
    this.#views.set(key, view);
    return view;
  }

  async #keysGone({ start, keys }: View, request: ReadRequest, until: number): Promise<readonly string[]> {
    if (keys.size === 0) return [];
    const gone = new Set(keys);
    for await (const { records } of this.#reader.read({ ...request, from: start, until, catchUp: true })) {
      for (const { key } of records) if (key !== null) gone.delete(textOf(key));
    }
    return [...gone];
  }
}

function note(view: View, { key, value, timestampMs }: LogRecord): void {
  view.timestampMs = timestampMs;
  if (key === null) return;
  if (value === null) view.keys.delete(textOf(key));
  else view.keys.add(textOf(key));
}

function textOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}
