// What an aggregator writes to `aggregates`: its results, the steps that led to them, and snapshots of its state.
import { type Aggregation, type Closed, countOf, snapshotOf } from '@tandem/aggregates/aggregation';
import type { Claim, OutgoingRecord } from '@tandem/log';
import { toMessage } from '@tandem/prometheus/histogram';
import {
  AGGREGATES_KIND,
  aggregatorStateRecord,
  encodeDedupedHeaders,
  type EncodedRecord,
  headersOf,
} from '@tandem/records';
import { compress, encodeCompressed, type SeriesInput } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import type { AggregatesContext } from './context.ts';
import { MAX_VALUE_BYTES, ofTarget, readJournal, snapshotPieces, stepsRecord, type Stored } from './journal-records.ts';
import type { Step } from './steps.ts';

const SAMPLES_PER_RECORD = 2000;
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

  /** @throws {LogError} */
  read(): Promise<Stored | undefined> {
    const { topic, partition, position: from, signal } = this.#claim;
    return readJournal(this.#context.log, this.#context.id, { topic, partition, from, signal });
  }

  /** Commits the results of a step, if it has any. */
  async writeStep(step: Step, closed: readonly Closed[]): Promise<void> {
    this.#steps.push(step);
    if (closed.length === 0) return;
    const records: OutgoingRecord[] = [];
    for (const [cluster, own] of Map.groupBy(closed, (each) => each.cluster)) {
      for (const series of inRecords(own)) records.push(...(await inTurn(() => this.#bodiesOf(cluster, series))));
    }
    records.push(this.#placed(stepsRecord(this.#context.id, { steps: this.#steps, checksum: checksumOf(closed) })));
    this.#progress = progressOf(step);
    await this.commit(records);
    this.#steps = [];
  }

  async writeSnapshot(step: Step, aggregation: Aggregation): Promise<void> {
    const { topic, partition } = this.#claim;
    const { end } = await this.#context.log.bounds(topic, partition);
    let waiting: OutgoingRecord[] = [];
    const pieces = snapshotPieces(this.#context.id, step);
    for (const part of snapshotOf(aggregation)) {
      const block = await inTurn(() => compress(aggregatorStateRecord.encode(part).value));
      waiting.push(...pieces.of(block).map((piece) => this.#placed(piece)));
      if (waiting.reduce((sum, { value }) => sum + (value?.length ?? 0), 0) < MAX_COMMIT_BYTES) continue;
      await this.commit(waiting);
      waiting = [];
    }
    waiting.push(this.#placed(pieces.end()));
    this.#progress = progressOf(step);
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
    return [this.#placed(ofTarget(this.#context.id, { value, headers }))];
  }

  #placed({ value, headers }: EncodedRecord): OutgoingRecord {
    const { topic, partition } = this.#claim;
    return { topic, partition, key: null, value, headers };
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
