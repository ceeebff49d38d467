import type { LogRecord, ReadRequest, RecordBatch, RecordReader } from '@tandem/log';
import { inTurn } from '@tandem/runtime/time';

import { type PartitionContext, sourceOf } from '../context.ts';
import type { DescribedRuns } from '../output/bodies.ts';

/** What a skimmed record has in place of its value. */
interface SkimmedBody {
  /** Only a record of a stream has them. */
  readonly runs: DescribedRuns | undefined;
  readonly valueBytes: number;
}

/** A reader gives way to others after a batch. */
const BATCH_RECORDS = 500;
/** Skimming takes little work for each byte, so a single read would mostly wait for the broker. */
const READS = 4;

/**
 * The last minutes of a partition of `samples`, without their values. Several parts of a takeover need their headers
 * and targets. This reads them once for all, and can do so while another instance still holds the partition.
 */
export class SkimmedSamples {
  /** Reads the log, except that the records in memory come from there and have no value. */
  readonly reader: RecordReader;
  readonly #context: PartitionContext;
  readonly #runsOf: (record: LogRecord) => DescribedRuns | undefined;
  readonly #bodies = new WeakMap<LogRecord, SkimmedBody>();
  #records: LogRecord[] = [];
  readonly #from: number;
  #until: number;

  /** @param runsOf returns the targets of a record, if it belongs to a stream */
  constructor(context: PartitionContext, from: number, runsOf: (record: LogRecord) => DescribedRuns | undefined) {
    this.#context = context;
    this.#from = from;
    this.#until = from;
    this.#runsOf = runsOf;
    this.reader = { ...readerOf(context.reader), read: (request) => this.#read(request) };
  }

  get records(): readonly LogRecord[] {
    return this.#records;
  }

  /** Returns `undefined` for a record that has its value. */
  bodyOf(record: LogRecord): SkimmedBody | undefined {
    return this.#bodies.get(record);
  }

  /** Reads on, up to an offset. */
  async extend(until: number): Promise<void> {
    const from = this.#until;
    if (until <= from) return;
    const span = Math.ceil((until - from) / READS);
    const starts = Array.from({ length: Math.ceil((until - from) / span) }, (_, at) => from + at * span);
    const ranges = await Promise.all(starts.map((start) => this.#skim(start, Math.min(until, start + span))));
    this.#records = this.#records.concat(...ranges);
    this.#until = until;
  }

  async #skim(from: number, until: number): Promise<readonly LogRecord[]> {
    const { reader, clock, signal } = this.#context;
    const skimmed: LogRecord[] = [];
    for await (const { records } of reader.read({ ...sourceOf(this.#context), from, until, isTransient: true })) {
      for (const record of records) skimmed.push(await inTurn(() => this.#withoutValue(record), clock));
    }
    signal.throwIfAborted();
    return skimmed;
  }

  #withoutValue(record: LogRecord): LogRecord {
    const { offset, timestampMs, headers, key, value } = record;
    const skimmed = { offset, timestampMs, headers, key: key && new Uint8Array(key), value: null };
    this.#bodies.set(skimmed, { runs: this.#runsOf(record), valueBytes: value?.length ?? 0 });
    return skimmed;
  }

  async *#read(request: ReadRequest): AsyncGenerator<RecordBatch> {
    const { reader } = this.#context;
    const { topic, partition, from, until = Infinity } = request;
    const ownFrom = Math.max(from, this.#from);
    const ownUntil = Math.min(until, this.#until);
    if (topic !== sourceOf(this.#context).topic || ownFrom >= ownUntil) {
      yield* reader.read(request);
      return;
    }
    const own = this.#records.filter(({ offset }) => offset >= ownFrom && offset < ownUntil);
    if (from < ownFrom) yield* reader.read({ ...request, until: ownFrom });
    for (let at = 0; at < own.length; at += BATCH_RECORDS) {
      const nextOffset = own[at + BATCH_RECORDS]?.offset ?? ownUntil;
      yield { topic, partition, records: own.slice(at, at + BATCH_RECORDS), nextOffset, end: this.#until };
    }
    if (ownUntil < until) yield* reader.read({ ...request, from: ownUntil });
  }
}

function readerOf(reader: RecordReader): Omit<RecordReader, 'read'> {
  return {
    bounds: (...of) => reader.bounds(...of),
    offsetAt: (...of) => reader.offsetAt(...of),
    partitions: (...of) => reader.partitions(...of),
  };
}
