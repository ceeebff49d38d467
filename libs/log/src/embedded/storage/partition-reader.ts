import { LogError } from '../../log-error.ts';
import type { ReadRequest } from '../../log.ts';
import { endOfRead } from '../../read.ts';
import type { LogRecord, RecordBatch } from '../../record.ts';
import { type ChangeFeed, partitionChange } from './change-feed.ts';
import { decodeRecord, recordTimeMs } from './record-codec.ts';
import { decodeState, idKey, offsetOfKey, type PartitionState, recordKey, type Tables } from './tables.ts';

const DEFAULT_BATCH_BYTES = 4 * 1_048_576;

export class PartitionReader {
  readonly #tables: Tables;
  readonly #changes: ChangeFeed;

  constructor(tables: Tables, changes: ChangeFeed) {
    this.#tables = tables;
    this.#changes = changes;
  }

  /** Returns the current state, including commits by other processes. */
  state(id: number): PartitionState {
    this.#tables.root.resetReadTxn();
    return decodeState(this.#tables.partitions.get(idKey(id)));
  }

  /** Returns the first offset at or after a time. Binary search works because append times never decrease. */
  offsetAt(id: number, timeMs: number): number {
    const state = this.state(id);
    let [low, high] = [state.start, state.end];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const record = this.#firstRecord(id, middle, high);
      if (record === undefined) high = middle;
      else if (record.timeMs < timeMs) low = record.offset + 1;
      else high = middle;
    }
    return this.#firstRecord(id, low, state.end)?.offset ?? state.end;
  }

  /** Yields batches until the read reaches `until` or the signal aborts. */
  async *read(id: number, request: ReadRequest, signal: AbortSignal): AsyncGenerator<RecordBatch, void, void> {
    let until = request.until ?? Infinity;
    let next = request.from;
    let lostFrom: number | undefined;
    while (next < until && !signal.aborted) {
      const { start, end } = this.state(id);
      until = endOfRead(request, end);
      const from = Math.max(next, start);
      if (from >= Math.min(end, until)) {
        if (from >= until) return;
        await this.#changes.wait(partitionChange(id), () => this.#endOffset(id) > from, signal);
        continue;
      }
      const batch = this.#readBatch(id, { ...request, until }, from, end);
      if (start > next) lostFrom ??= next;
      next = batch.nextOffset;
      if (batch.records.length > 0) {
        yield lostFrom === undefined ? batch : { ...batch, lostFrom };
        lostFrom = undefined;
      }
      // Yield to the event loop so that a large backlog does not starve other work.
      await new Promise(setImmediate);
    }
  }

  #readBatch(id: number, request: ReadRequest, from: number, end: number): RecordBatch {
    const { topic, partition, until = Infinity, maxBatchBytes = DEFAULT_BATCH_BYTES } = request;
    const limit = Math.min(end, until);
    const records: LogRecord[] = [];
    let bytes = 0;
    let nextOffset = limit;
    const span = { start: recordKey(id, from), end: recordKey(id, limit) };
    for (const { key, value } of this.#tables.records.getRange(span)) {
      const offset = offsetOfKey(key);
      bytes += value.length;
      if (records.length > 0 && bytes > maxBatchBytes) {
        nextOffset = offset;
        break;
      }
      records.push(decodeRecord(value, offset));
    }
    return { topic, partition, records, nextOffset, end };
  }

  #endOffset(id: number): number {
    return decodeState(this.#tables.partitions.get(idKey(id))).end;
  }

  #firstRecord(id: number, from: number, end: number): { offset: number; timeMs: number } | undefined {
    const span = { start: recordKey(id, from), end: recordKey(id, end), limit: 1 };
    for (const { key, value } of this.#tables.records.getRange(span)) {
      return { offset: offsetOfKey(key), timeMs: recordTimeMs(value) };
    }
    return undefined;
  }
}

export function checkRange({ from }: ReadRequest): void {
  if (!Number.isInteger(from) || from < 0) throw new LogError('misconfigured', `cannot read from offset ${from}`);
}
