import { setImmediate as nextTurn } from 'node:timers/promises';

import type { ReadOnlyLog } from '@tandem/admin/context';
import { formatSeries } from '@tandem/admin/text/series';
import { firstRecordFrom, LogError, type LogRecord, partitionOf } from '@tandem/log';
import { fingerprintOf, isFarAhead, type Label, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';
import {
  bodyProtocolOf,
  CARRIED_KIND,
  clusterIdOf,
  decodeDedupedHeaders,
  decodeSamplesHeaders,
  HEADER,
  isBody,
  readHeader,
  type SamplesHeaders,
} from '@tandem/records';
import { decode, inflate } from '@tandem/remote-write';

import type { HaTopics } from '../topics.ts';
import { type FaultKind, patienceMs } from './evidence.ts';
import { MAX_SLICE_BITS } from './slice.ts';
import { type FoundFault, seriesId, StreamAudit, type StreamOptions } from './stream-audit.ts';

export interface AuditSource {
  readonly log: ReadOnlyLog;
  readonly topics: Pick<HaTopics, 'samples' | 'deduped'>;
  /** Dedup's consumer group. */
  readonly group: string;
  readonly signal: AbortSignal;
}

interface PartitionOptions extends AuditSource, StreamOptions {
  readonly partition: number;
  /** The only stream to audit. By default it is all clusters and shards of the partition. */
  readonly streamId?: string;
  /** The time before `fromMs` that is read to learn the intervals and the last output. */
  readonly leadMs: number;
  /** Above this, the largest stream gives up half of its series. */
  readonly maxPoints: number;
  /** Called between batches with the log time. Returns false to pause the audit. */
  readonly goesOn: (atMs: number) => boolean;
}

/** A fault as people see it. Times are Unix ms. */
export interface NamedFault {
  readonly kind: FaultKind;
  /** A selector, or null if the labels are no longer in the log. */
  readonly series: string | null;
  readonly fromMs: number | null;
  readonly toMs: number | null;
  /** The replica and timestamp of the sample that proves it. */
  readonly replica: string;
  readonly sampleMs: number;
}

/** The series are judged, and their old points dropped, after so much log time. */
const STEP_MS = 90_000;
const MAX_STEPS = 60;
/** A batch is not interrupted, so it bounds both the wait of a service in the same process and the overrun of a budget. */
const BATCH_BYTES = 262_144;

/**
 * Reads a partition of `samples` and of `deduped` side by side. The output sets the pace by its source offsets, so a
 * time in which dedup was behind is judged like any other.
 */
export class PartitionAudit {
  readonly streams = new Map<string, StreamAudit>();
  /** The log time from which both topics have their records. */
  retainedFromMs = -Infinity;
  readonly #options: PartitionOptions;
  #next: { samples: number; deduped: number } | undefined;
  #firstOffset = 0;
  #partitions = 1;
  #firstAtMs = Infinity;
  #atMs = -Infinity;
  #isStopped = false;
  /** The log time at some recent offsets, one for each step. */
  #steps: { readonly offset: number; readonly atMs: number }[] = [];

  constructor(options: PartitionOptions) {
    this.#options = options;
  }

  /** The span of log time that has been read. */
  get readMs(): number {
    return Math.max(0, this.#atMs - this.#firstAtMs);
  }

  /** The log time up to which the input has been judged. A series with a long interval trails it by 1.5 intervals. */
  get checkedUntilMs(): number {
    return Math.min(this.#options.toMs, this.#atMs - patienceMs(0));
  }

  /**
   * Reads on as far as dedup has committed, and judges.
   *
   * @param isLast also judges the gaps for which a sample could still arrive, which ends the audit
   * @returns whether it got there
   * @throws {LogError} also if retention overtakes the reading
   */
  async advance(isLast: boolean): Promise<boolean> {
    const { log, topics, group, partition } = this.#options;
    const next = (this.#next ??= await this.#start());
    // The offset is read first, so that the output of everything before it is within the bounds.
    const committed = (await log.committed(group, topics.samples, partition)) ?? 0;
    const { end } = await log.bounds(topics.deduped, partition);
    const input = this.#records(topics.samples, next.samples, (await log.bounds(topics.samples, partition)).end);
    let pending = await input.next();
    const readInput = async (until: number): Promise<void> => {
      for (; pending.done !== true && pending.value.offset < until && !this.#isStopped; pending = await input.next()) {
        this.#addSent({ ...pending.value, timestampMs: arrivalOf(pending.value) });
        next.samples = pending.value.offset + 1;
      }
    };
    try {
      for await (const record of this.#records(topics.deduped, next.deduped, end)) {
        if (isBody(record.headers)) await readInput(causeOf(record) + 1);
        if (this.#isStopped) break;
        this.#addOutput(record);
        next.deduped = record.offset + 1;
      }
      await readInput(committed);
    } finally {
      await input.return();
    }
    this.#steps = [...this.#steps.slice(-MAX_STEPS), { offset: next.samples, atMs: this.#atMs }];
    const isThere = !this.#isStopped;
    this.#isStopped = false;
    for (const stream of this.streams.values()) stream.sweep(isThere ? this.#atMs : this.#decidedMs(stream), isLast);
    return isThere;
  }

  /** Looks up the labels of the faults' series, which are not kept in memory. */
  async name(faults: readonly FoundFault[]): Promise<NamedFault[]> {
    const labelled = await this.#withLabels(faults);
    return labelled.map(([{ fault, replica }, labels]) => {
      const { kind, fromMs, toMs, proof } = fault;
      return {
        kind,
        series: labels === undefined ? null : formatSeries(labels),
        fromMs,
        toMs,
        replica,
        sampleMs: proof.timeMs,
      };
    });
  }

  async #withLabels(all: readonly FoundFault[]): Promise<[FoundFault, readonly Label[] | undefined][]> {
    const labelled: [FoundFault, readonly Label[] | undefined][] = [];
    let known = { offset: -1, labels: new Map<number, readonly Label[]>() };
    for (const found of all.toSorted((a, b) => a.offset - b.offset)) {
      const { offset } = found;
      if (offset !== known.offset) known = { offset, labels: await this.#labelsAt(offset) };
      labelled.push([found, known.labels.get(found.seriesId)]);
    }
    return labelled;
  }

  async #labelsAt(offset: number): Promise<Map<number, readonly Label[]>> {
    const { log, topics, partition, signal, maxDecodedBytes } = this.#options;
    const range = { from: offset, until: offset + 1 };
    const record = await firstRecordFrom(log, { topic: topics.samples, partition, signal }, range);
    if (record === undefined) return new Map();
    const { headers, value } = record;
    const protocol = bodyProtocolOf(headers) === '1.0' ? 'v1' : 'v2';
    const body = inflate(value ?? new Uint8Array(), maxDecodedBytes, (data) => decode(protocol, data));
    const replicaLabel = headers[HEADER.replicaLabel] ?? this.#options.replicaLabel;
    const entries = (body.ok && body.value.ok ? body.value.series : []).map(
      ({ labels }): [number, readonly Label[]] => {
        const { high, low } = fingerprintOf(labels, replicaLabel);
        return [seriesId(high, low), labels.filter(({ name }) => name !== replicaLabel)];
      },
    );
    return new Map(entries);
  }

  async #start(): Promise<{ samples: number; deduped: number }> {
    const { log, topics, partition, fromMs, leadMs, signal } = this.#options;
    const startMs = Math.max(0, fromMs - leadMs);
    this.#partitions = await log.partitions(topics.samples);
    const next = { samples: 0, deduped: 0 };
    for (const id of ['samples', 'deduped'] as const) {
      next[id] = await log.offsetAt(topics[id], partition, startMs);
      const { start, end } = await log.bounds(topics[id], partition);
      if (start === 0 || next[id] > start) continue;
      // Input from before the oldest retained output may have come out in a record that is gone.
      const first = await firstRecordFrom(log, { topic: topics[id], partition, signal }, { from: start, until: end });
      this.retainedFromMs = Math.max(this.retainedFromMs, first?.timestampMs ?? Number.MAX_SAFE_INTEGER);
    }
    if (this.retainedFromMs > startMs)
      next.samples = await log.offsetAt(topics.samples, partition, this.retainedFromMs);
    this.#firstOffset = next.samples;
    return next;
  }

  async *#records(topic: string, from: number, until: number): AsyncGenerator<LogRecord, void> {
    const { log, partition, signal } = this.#options;
    if (from >= until) return;
    for await (const batch of log.read({ topic, partition, from, until, signal, maxBatchBytes: BATCH_BYTES })) {
      if (batch.lostFrom !== undefined) {
        throw new LogError(
          'unavailable',
          `cannot audit "${topic}": retention or damage removed records while they were read`,
        );
      }
      yield* batch.records;
      this.#isStopped ||= !this.#options.goesOn(this.#atMs);
      await nextTurn();
    }
    signal.throwIfAborted();
  }

  #addSent(record: LogRecord): void {
    if (record.timestampMs >= (this.#steps.at(-1)?.atMs ?? -Infinity) + STEP_MS) this.#step(record);
    this.#atMs = Math.max(this.#atMs, record.timestampMs);
    this.#firstAtMs = Math.min(this.#firstAtMs, this.#atMs);
    const decoded = isBody(record.headers) ? decodeSamplesHeaders(record.headers) : undefined;
    if (decoded?.ok !== true) return;
    this.#streamOf(record, decoded.headers)?.addSent(record, decoded.headers, this.#atMs);
    this.#limitMemory();
  }

  #addOutput(record: LogRecord): void {
    const isCarried = record.headers[HEADER.kind] === CARRIED_KIND;
    const decoded = isCarried || isBody(record.headers) ? decodeDedupedHeaders(record.headers) : undefined;
    // A name without an election has its output under another key, and no elected replica to compare that with.
    if (decoded?.ok === true && decoded.headers.epoch === 0) {
      this.streams.delete(clusterIdOf(decoded.headers.tenant, decoded.headers.pair?.cluster ?? ''));
      return;
    }
    const stream = decoded?.ok === true ? this.#streamOf(record, decoded.headers) : undefined;
    if (decoded?.ok !== true || stream === undefined) return;
    if (!isCarried) stream.sourceOffset = Math.max(stream.sourceOffset, decoded.headers.sourceOffset);
    // If dedup was behind, its output begins with that of input which is not read here.
    if (isCarried || stream.sourceOffset >= this.#firstOffset)
      stream.addOutput(record, decoded.headers, this.#atMs, isCarried);
    this.#limitMemory();
  }

  /** Guests belong to no stream, because they may come from other replicas than the elected one. */
  #streamOf({ key: streamKey }: LogRecord, headers: Omit<SamplesHeaders, 'downTargets'>): StreamAudit | undefined {
    const { tenant, pair, shard = null, span } = headers;
    if (streamKey === null || pair === undefined || pair.isGuest === true || span === undefined) return undefined;
    const streamId = Buffer.from(streamKey).toString();
    if (streamId !== (this.#options.streamId ?? streamId)) return undefined;
    // A partition that was split still shows the input of its sibling.
    if (!this.streams.has(streamId) && partitionOf(streamKey, this.#partitions) === this.#options.partition) {
      this.streams.set(streamId, new StreamAudit({ tenant, cluster: pair.cluster, shard }, this.#options));
    }
    return this.streams.get(streamId);
  }

  #step({ offset, timestampMs }: LogRecord): void {
    const { toMs } = this.#options;
    this.#steps = [...this.#steps.slice(-MAX_STEPS), { offset, atMs: timestampMs }];
    for (const stream of this.streams.values()) stream.sweep(this.#decidedMs(stream), false);
    this.#isStopped ||= this.#atMs > toMs + patienceMs(SLOWEST_SCRAPE_MS) + STEP_MS;
  }

  /** A shard that waits for its election has its output later than the rest of the partition. */
  #decidedMs({ sourceOffset, shard }: StreamAudit): number {
    if (shard === null) return this.#atMs;
    return this.#steps.findLast(({ offset }) => offset <= sourceOffset)?.atMs ?? -Infinity;
  }

  #limitMemory(): void {
    let points = 0;
    let largest: StreamAudit | undefined;
    for (const stream of this.streams.values()) {
      points += stream.points;
      if (stream.points > (largest?.points ?? 0)) largest = stream;
    }
    if (points > this.#options.maxPoints && largest !== undefined && largest.slice.bits < MAX_SLICE_BITS)
      largest.halve();
  }
}

/** Returns the offset in `samples` at which a record of `deduped` was emitted. */
function causeOf({ headers }: LogRecord): number {
  return Math.max(Number(headers[HEADER.sourceOffset]), readHeader(headers, 'fill') ?? -1);
}

/** Returns when a record came, Unix ms. If both ingest and the sender say much later, the log's clock was behind. */
function arrivalOf({ timestampMs, headers }: LogRecord): number {
  const receivedAtMs = readHeader(headers, 'receivedAtMs') ?? timestampMs;
  const newestMs = readHeader(headers, 'maxTimestampMs') ?? timestampMs;
  return isFarAhead(Math.min(receivedAtMs, newestMs), timestampMs) ? receivedAtMs : timestampMs;
}
