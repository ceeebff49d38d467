// What an aggregator writes to `aggregates`: its results, the steps that led to them, and snapshots of its state.
import { type Aggregation, type Closed, countOf, snapshotOf } from '@tandem/aggregates/aggregation';
import type { Claim, OutgoingRecord } from '@tandem/log';
import { toMessage } from '@tandem/prometheus/histogram';
import {
  AGGREGATES_KIND,
  aggregatorSnapshotRecord,
  type AggregatorState,
  aggregatorStateRecord,
  aggregatorStepsRecord,
  encodeDedupedHeaders,
  type EncodedRecord,
  HEADER,
  headersOf,
} from '@tandem/records';
import { compress, decompressSnappy, encodeCompressed, type SeriesInput } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import type { AggregatesContext } from './context.ts';
import type { Step } from './steps.ts';

/** Steps of which only the last has had results. */
export interface StoredSteps {
  readonly steps: readonly Step[];
  readonly checksum: number;
}

/** Decodes a part of a snapshot, unless it is damaged or has more than so many bytes. */
type StoredPart = (maxBytes: number) => AggregatorState | undefined;

/** The last whole snapshot, and what has been done since. */
export interface Stored {
  readonly start: Step;
  /** They are decoded one at a time, because all together may not fit into memory. */
  readonly parts: readonly StoredPart[];
  readonly since: readonly StoredSteps[];
}

const SAMPLES_PER_RECORD = 2000;
/** A record is limited to 1 MiB, including its headers. */
const MAX_VALUE_BYTES = 900_000;
const MAX_COMMIT_BYTES = 8 * 1_048_576;

/** If steps that are repeated give another one, the store has other totals than the aggregation. */
export function checksumOf(closed: readonly Closed[]): number {
  let sum = 0;
  for (const { kind, points, counted = points } of closed)
    for (const { value } of kind === 'counter' ? counted : []) sum += value === undefined ? 0 : countOf(value);
  return sum;
}

/** Returns the log time that an aggregator had got to at a commit, Unix ms. One that has ended notes none. */
export function reachedMsOf(progress: string | undefined): number | undefined {
  return progress === undefined ? undefined : Number(progress);
}

function progressOf({ offsets, timeMs }: Step): string | undefined {
  return offsets.length === 0 || timeMs === 0 ? undefined : String(timeMs);
}

/** One claim's access to a target's records. Its position stays before the last whole snapshot. */
export class Journal {
  readonly #context: AggregatesContext;
  readonly #claim: Claim;
  #position: number;
  #progress: string | undefined;
  /** The steps that have had no results, and are written with the next that has. */
  #steps: Step[] = [];

  constructor(context: AggregatesContext, claim: Claim) {
    this.#context = context;
    this.#claim = claim;
    this.#position = claim.position;
    this.#progress = claim.progress;
  }

  /** The log time of the last step that has been committed, Unix ms. It outlasts the retention of the records. */
  get reachedMs(): number | undefined {
    return reachedMsOf(this.#progress);
  }

  /** Returns `undefined` if the log has no snapshot, or lacks some of what came after it. @throws {LogError} */
  async read(): Promise<Stored | undefined> {
    const { log, id } = this.#context;
    const { topic, partition, position: from, signal } = this.#claim;
    const { end: until } = await log.bounds(topic, partition);
    const pieces = new Pieces();
    let stored: (Stored & { readonly since: StoredSteps[] }) | undefined;
    for await (const { records, lostFrom } of log.read({ topic, partition, from, until, signal })) {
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
    signal.throwIfAborted();
    return stored;
  }

  /** Commits the results of a step, if it has any. */
  async writeStep(step: Step, closed: readonly Closed[]): Promise<void> {
    this.#steps.push(step);
    if (closed.length === 0) return;
    const records: OutgoingRecord[] = [];
    for (const [cluster, own] of Map.groupBy(closed, (each) => each.cluster)) {
      for (const series of inRecords(own)) records.push(...(await inTurn(() => this.#bodiesOf(cluster, series))));
    }
    records.push(this.#own(aggregatorStepsRecord.encode({ steps: this.#steps, checksum: checksumOf(closed) })));
    this.#progress = progressOf(step);
    await this.commit(records);
    this.#steps = [];
  }

  async writeSnapshot({ timeMs, offsets }: Step, aggregation: Aggregation): Promise<void> {
    const { topic, partition } = this.#claim;
    const { end } = await this.#context.log.bounds(topic, partition);
    let waiting: OutgoingRecord[] = [];
    let piece = 0;
    const add = (bytes: Uint8Array, endsPart: boolean, isLast: boolean): void => {
      const value = { timeMs, offsets, piece: piece++, isLast, endsPart, bytes: Buffer.from(bytes) };
      waiting.push(this.#own(aggregatorSnapshotRecord.encode(value)));
    };
    for (const part of snapshotOf(aggregation)) {
      const block = await inTurn(() => compress(aggregatorStateRecord.encode(part).value));
      for (let from = 0; from < block.length; from += MAX_VALUE_BYTES)
        add(block.subarray(from, from + MAX_VALUE_BYTES), from + MAX_VALUE_BYTES >= block.length, false);
      if (waiting.reduce((sum, { value }) => sum + (value?.length ?? 0), 0) < MAX_COMMIT_BYTES) continue;
      await this.commit(waiting);
      waiting = [];
    }
    add(new Uint8Array(), false, true);
    this.#progress = progressOf({ timeMs, offsets });
    await this.#claim.commit(end, waiting, this.#progress);
    this.#position = end;
    this.#steps = [];
  }

  /** Appends records, unless another aggregator has taken over. */
  commit(records: readonly OutgoingRecord[]): Promise<void> {
    return this.#claim.commit(this.#position, records, this.#progress);
  }

  /** The bodies have the headers of `deduped`, so that forward handles both topics alike. */
  #bodiesOf(cluster: Closed['cluster'], series: readonly SeriesInput[]): readonly OutgoingRecord[] {
    const value = encodeCompressed(series);
    if (value.length > MAX_VALUE_BYTES && series.length > 1) {
      const middle = series.length >> 1;
      return [series.slice(0, middle), series.slice(middle)].flatMap((half) => this.#bodiesOf(cluster, half));
    }
    const times = series.map(({ samples, histograms }) => (samples[0] ?? histograms?.[0])?.timestampMs ?? 0);
    const span = { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) };
    const source = { receivedAtMs: this.#context.now(), sourcePartition: 0, sourceOffset: 0 };
    const headers = {
      ...headersOf({ kind: AGGREGATES_KIND, ofCluster: cluster.name }),
      ...encodeDedupedHeaders({ tenant: cluster.tenant, protocol: '1.0', samples: series.length, span, ...source }),
    };
    return [this.#own({ value, headers })];
  }

  #own({ value, headers }: EncodedRecord): OutgoingRecord {
    const { topic, partition } = this.#claim;
    return { topic, partition, key: null, value, headers: { ...headers, [HEADER.target]: this.#context.id } };
  }
}

/** Yields the samples of one record at a time, so that those of a step are not all copied at once. */
function* inRecords(closed: readonly Closed[]): Generator<readonly SeriesInput[], void, void> {
  const waiting: SeriesInput[] = [];
  for (const each of closed)
    for (const series of seriesOf(each)) if (waiting.push(series) === SAMPLES_PER_RECORD) yield waiting.splice(0);
  if (waiting.length > 0) yield waiting;
}

/** Each sample is a series of its own, as Prometheus sends them, so that floats and histograms stay in order. */
function seriesOf({ labels, points }: Closed): SeriesInput[] {
  return points.map(({ timeMs: timestampMs, value }) =>
    typeof value === 'object'
      ? { labels, samples: [], histograms: [{ message: toMessage(value), timestampMs }] }
      : { labels, samples: [{ value: value ?? 0, timestampMs, stale: value === undefined }] },
  );
}

/** Joins the pieces of snapshots. One that lacks a piece is passed over. */
class Pieces {
  #next = 0;
  #bytes: Uint8Array[] = [];
  #parts: StoredPart[] = [];

  /** Returns the snapshot that a record completes. */
  add(record: Parameters<typeof aggregatorSnapshotRecord.decode>[0]): Omit<Stored, 'since'> | undefined {
    const read = aggregatorSnapshotRecord.decode(record);
    if (read.ok && read.value.piece === 0) [this.#next, this.#bytes, this.#parts] = [0, [], []];
    if (!read.ok || read.value.piece !== this.#next++) {
      this.#next = NaN;
      return undefined;
    }
    const { timeMs, offsets, isLast, endsPart, bytes } = read.value;
    this.#bytes.push(bytes);
    if (endsPart) this.#parts.push(partOf(Buffer.concat(this.#bytes.splice(0)), record.headers));
    return isLast ? { start: { timeMs, offsets }, parts: this.#parts } : undefined;
  }
}

function partOf(compressed: Uint8Array, headers: EncodedRecord['headers']): StoredPart {
  return (maxBytes) => {
    const block = decompressSnappy(compressed, maxBytes);
    const part = block.ok ? aggregatorStateRecord.decode({ value: block.data, headers }) : block;
    return part.ok ? part.value : undefined;
  };
}
