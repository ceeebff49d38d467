// The snapshots and steps of an aggregator, as records of `aggregates`.
import type { LogRecord, ReadRequest, RecordReader } from '@tandem/log';
import { aggregatorSnapshotRecord, aggregatorStepsRecord, type EncodedRecord, HEADER } from '@tandem/records';

import type { Step } from './steps.ts';

/** Steps of which only the last has had results. */
export interface StoredSteps {
  readonly steps: readonly Step[];
  readonly checksum: number;
}

/** The last whole snapshot, and what has been done since. */
export interface Stored {
  readonly start: Step;
  /** Each is an `AggregatorState` in a snappy block. All together may not fit into memory once they are decoded. */
  readonly parts: readonly Uint8Array[];
  readonly since: readonly StoredSteps[];
}

/** A record is limited to 1 MiB, including its headers. */
export const MAX_VALUE_BYTES = 900_000;

/** Returns `undefined` if the log has no snapshot of a target, or lacks some of what came after it. @throws {LogError} */
export async function readJournal(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  id: string,
  request: Pick<ReadRequest, 'topic' | 'partition' | 'from'> & { readonly signal: AbortSignal },
): Promise<Stored | undefined> {
  const { end: until } = await log.bounds(request.topic, request.partition);
  const pieces = new Pieces();
  let stored: (Stored & { readonly since: StoredSteps[] }) | undefined;
  for await (const { records, lostFrom } of log.read({ ...request, until })) {
    if (lostFrom !== undefined) stored = undefined;
    for (const record of records.filter(({ headers }) => headers[HEADER.target] === id)) {
      const whole = aggregatorSnapshotRecord.is(record.headers) ? pieces.add(record) : undefined;
      if (whole !== undefined) stored = { ...whole, since: [] };
      if (!aggregatorStepsRecord.is(record.headers)) continue;
      const steps = aggregatorStepsRecord.decode(record);
      if (steps.ok) stored?.since.push(steps.value);
      else stored = undefined;
    }
  }
  request.signal.throwIfAborted();
  return stored;
}

export function stepsRecord(id: string, steps: StoredSteps): EncodedRecord {
  return ofTarget(id, aggregatorStepsRecord.encode(steps));
}

/** Returns what cuts the parts of one snapshot into records. The snapshot counts only once the log has `end`. */
export function snapshotPieces(
  id: string,
  { timeMs, offsets }: Step,
): { of(part: Uint8Array): EncodedRecord[]; end(): EncodedRecord } {
  let piece = 0;
  const next = (bytes: Uint8Array, endsPart: boolean, isLast: boolean): EncodedRecord => {
    const value = { timeMs, offsets, piece: piece++, isLast, endsPart, bytes: Buffer.from(bytes) };
    return ofTarget(id, aggregatorSnapshotRecord.encode(value));
  };
  return {
    of(part) {
      const records: EncodedRecord[] = [];
      for (let from = 0; from < part.length; from += MAX_VALUE_BYTES)
        records.push(next(part.subarray(from, from + MAX_VALUE_BYTES), from + MAX_VALUE_BYTES >= part.length, false));
      return records;
    },
    end: () => next(new Uint8Array(), false, true),
  };
}

export function ofTarget(id: string, { value, headers }: EncodedRecord): EncodedRecord {
  return { value, headers: { ...headers, [HEADER.target]: id } };
}

/** Joins the pieces of snapshots. One that lacks a piece is passed over. */
class Pieces {
  #next = 0;
  #bytes: Uint8Array[] = [];
  #parts: Uint8Array[] = [];

  /** Returns the snapshot that a record completes. */
  add(record: LogRecord): Omit<Stored, 'since'> | undefined {
    const read = aggregatorSnapshotRecord.decode(record);
    if (read.ok && read.value.piece === 0) [this.#next, this.#bytes, this.#parts] = [0, [], []];
    if (!read.ok || read.value.piece !== this.#next++) {
      this.#next = NaN;
      return undefined;
    }
    const { timeMs, offsets, isLast, endsPart, bytes } = read.value;
    this.#bytes.push(bytes);
    if (endsPart) this.#parts.push(Buffer.concat(this.#bytes.splice(0)));
    return isLast ? { start: { timeMs, offsets }, parts: this.#parts } : undefined;
  }
}
