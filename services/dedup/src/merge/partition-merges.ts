import type { LogRecord } from '@tandem/log';
import { QUEUES_APART_MS } from '@tandem/prometheus/series';
import { readHeader, type SamplesHeaders } from '@tandem/records';

import type { ReplicaLife } from '../election/replica-life.ts';
import type { Replicas } from '../election/replicas.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import type { Transaction } from '../output/transaction.ts';
import type { WatermarkHold } from '../output/watermark.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import {
  type FailedAssumption,
  failedAssumption,
  isAhead,
  isBehind,
  PLAIN_MS,
  stayBehind,
  wasOnTime,
} from './guard.ts';
import { PartitionRecords } from './sent/partition-records.ts';
import { streamEntryOf } from './sent/read-again.ts';
import { SampleReader } from './sent/sample-reader.ts';
import { ticksBetween } from './situation.ts';
import { streamState } from './stored-merge.ts';
import { observeRecord, type Position, type Stream, type StreamState } from './stream.ts';
import { type MergeOptions, StreamMerge } from './stream-merge.ts';
import { SILENCE_MS } from './waits.ts';

/** A stream that was over its budget is reported for this long. */
const DEGRADED_MS = 900_000;

const STEPPED_BACK = "the log's clock has stepped back, so only the elected replicas are forwarded for two minutes";
const CLOCKS_APART = "ingest's clock is ahead of the log's, so only the elected replicas are forwarded for two minutes";
const LEAPT_AHEAD = "a replica's clock has leapt ahead, so only the elected replica is forwarded for five minutes";
const STAY_BEHIND =
  "all replicas stay over a minute behind, or Tandem's clock is ahead, so only the elected replica is forwarded";

interface ElectionKind {
  /** Whether another replica was elected before. */
  readonly isSeam: boolean;
  /** Whether records have waited for the election. */
  readonly hasBacklog?: boolean;
}

/** Holds the merges of a partition's streams and gives them their ticks. */
export class PartitionMerges {
  readonly #options: MergeOptions;
  readonly #merges = new Map<string, StreamMerge>();
  /** The streams that an election has reached at the current record, and whether that made a seam. */
  readonly #elected = new Map<StreamMerge, boolean>();
  /** The log time at which a replica began to send future timestamps. Their `up` may follow through another queue. */
  readonly #leaptAtMs = new WeakMap<ReplicaLife, number>();

  constructor(options: Omit<MergeOptions, 'sampleReader' | 'records'>, restored: Iterable<StreamState>) {
    const sampleReader = new SampleReader(options);
    this.#options = { ...options, sampleReader, records: new PartitionRecords(options, sampleReader) };
    for (const state of restored) this.#merges.set(state.stream.id, new StreamMerge(this.#options, state));
  }

  get all(): readonly StreamMerge[] {
    return [...this.#merges.values()];
  }

  /** One message for each stream that is plain, or has lately been over its budget. */
  get degraded(): readonly string[] {
    const { nowMs } = this.#options.state.elections;
    return this.all.flatMap(({ open, state }) => {
      const { tenant, cluster } = state.stream.name;
      const mayHaveGaps = `cluster "${cluster}" of tenant "${tenant}" may have gaps`;
      if (nowMs < state.plainUntilMs)
        return `${mayHaveGaps}, because a clock of Tandem is wrong, a replica's has leapt ahead, or all replicas stay over a minute behind`;
      return open.unmergedAtMs > nowMs - DEGRADED_MS
        ? `${mayHaveGaps}, because its merge was over its memory budget`
        : [];
    });
  }

  get(streamId: string): StreamMerge | undefined {
    return this.#merges.get(streamId);
  }

  /** Returns a stream's merge, and starts one for an unknown stream. */
  open(streamId: string, describe: () => Stream, replicas?: Replicas): StreamMerge {
    let merge = this.#merges.get(streamId);
    if (merge === undefined) {
      merge = new StreamMerge(this.#options, streamState(describe(), undefined, replicas && { replicas }));
      this.#merges.set(streamId, merge);
    }
    return merge;
  }

  forget(streamId: string): void {
    this.#merges.get(streamId)?.open.free();
    this.#merges.delete(streamId);
  }

  /** Lists a record that no merge gets, as one that waits for an election. It may be of use later. */
  list(streamId: string, entry: ReplicaRecord): void {
    this.#options.records.add(streamId, entry, this.#options.state.elections.nowMs);
  }

  /**
   * Lets the streams go plain if a record shows that an assumption has failed. Call it before the partition's clock
   * follows the record. Returns a promise only if some stream goes plain.
   */
  guard(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    const { nowMs } = this.#options.state.elections;
    const pauseMs = record.timestampMs - nowMs;
    if (pauseMs > SILENCE_MS) this.#stayPlain(pauseMs, transaction);
    const failed = failedAssumption(record, nowMs);
    if (failed === undefined) return this.#guardSender(record, transaction) ?? this.#guardDelay(record, transaction);
    const merges = this.all.filter(({ state }) => failed === 'clock-set-back' || state.plainUntilMs <= nowMs);
    if (merges.length === 0) return undefined;
    const { logger, partition } = this.#options;
    const isApart = failed === 'clocks-apart';
    const laterMs = isApart ? (readHeader(record.headers, 'receivedAtMs') ?? nowMs) : nowMs;
    const fields = { partition, streams: merges.length, seconds: (laterMs - record.timestampMs) / 1000 };
    transaction.afterCommit(() => logger.warn(fields, isApart ? CLOCKS_APART : STEPPED_BACK));
    return this.#goPlain(merges, failed, record, transaction);
  }

  /** Keeps the plain streams so across a pause of the partition, which may be the wrong clock's next leap. */
  #stayPlain(pauseMs: number, transaction: Transaction): void {
    const { state: partition, store } = this.#options;
    for (const { state } of this.#merges.values()) {
      if (state.plainUntilMs <= partition.elections.nowMs) continue;
      state.plainUntilMs += pauseMs;
      store(state.stream.id, transaction);
    }
  }

  /** Lets a record's stream go plain if its replica's clock has leapt ahead. Only an `up` surely has that clock's time. */
  #guardSender(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    const { state, sampleReader, logger } = this.#options;
    const logMs = Math.max(state.elections.nowMs, record.timestampMs);
    // Hardly any record has a timestamp from the future, which spares decoding the others.
    const entry = (readHeader(record.headers, 'maxTimestampMs') ?? 0) > logMs ? streamEntryOf(record) : undefined;
    const merge = entry && this.#merges.get(entry.streamId);
    if (entry === undefined || merge === undefined) return undefined;
    const { pair, span } = entry.headers;
    const life = merge.state.replicas.get(pair?.replica ?? '');
    if (life === undefined || !isAhead(span?.maxTimestampMs ?? 0, logMs)) return undefined;
    if (wasOnTime(life)) this.#leaptAtMs.set(life, logMs);
    if (logMs > (this.#leaptAtMs.get(life) ?? -Infinity) + QUEUES_APART_MS) return undefined;
    const scrapedMs = sampleReader.newestUpMs(entry);
    if (!isAhead(scrapedMs, logMs)) return undefined;
    this.#leaptAtMs.delete(life);
    const fields = {
      ...merge.state.stream.name,
      replica: life.replica,
      seconds: (scrapedMs - logMs) / 1000,
    };
    transaction.afterCommit(() => logger.warn(fields, LEAPT_AHEAD));
    return this.#goPlain([merge], 'sender-clock-ahead', record, transaction);
  }

  /** Keeps a record's stream plain for as long as its replicas stay behind. Only an `up` surely has their time. */
  #guardDelay(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    const { state, logger } = this.#options;
    const { headers, timestampMs } = record;
    const nowMs = Math.max(state.elections.nowMs, timestampMs);
    const isOld = isBehind(readHeader(headers, 'maxTimestampMs') ?? nowMs, nowMs);
    const hasUp = isOld && readHeader(headers, 'upSamples') !== undefined;
    const merge = hasUp ? this.#merges.get(streamEntryOf(record)?.streamId ?? '') : undefined;
    if (merge === undefined) return undefined;
    const { stream, replicas, plainUntilMs } = merge.state;
    if (plainUntilMs > nowMs + PLAIN_MS['senders-behind'] / 2 || !stayBehind(replicas.present, nowMs)) return undefined;
    transaction.afterCommit(() => logger.warn({ ...stream.name }, STAY_BEHIND));
    return this.#goPlain([merge], 'senders-behind', record, transaction);
  }

  async #goPlain(
    merges: readonly StreamMerge[],
    failed: FailedAssumption,
    record: LogRecord,
    transaction: Transaction,
  ): Promise<void> {
    const { metrics, store } = this.#options;
    const position = this.positionOf(record, transaction);
    const fromMs = failed === 'clock-set-back' ? record.timestampMs : Math.max(position.nowMs, record.timestampMs);
    for (const merge of merges) {
      await merge.goPlain(position, fromMs + PLAIN_MS[failed]);
      store(merge.state.stream.id, transaction);
    }
    transaction.afterCommit(() => metrics.wentPlain.inc({ reason: failed }, merges.length));
  }

  /** Starts all merges anew at a log time that lies before those that they remember. */
  restart(nowMs: number): void {
    this.#options.records.clear();
    for (const merge of this.#merges.values()) merge.restart(nowMs);
  }

  /** Applies an election to a stream, whose targets then continue right after the current record. */
  elect(merge: StreamMerge, elected: SupplyingReplica, { isSeam, hasBacklog = false }: ElectionKind): void {
    merge.follow(elected, hasBacklog);
    this.#elected.set(merge, isSeam);
  }

  /** Emits what waits in all streams right after the current record. Nothing would look for it once the window is 0. */
  drain(): void {
    for (const merge of this.#merges.values()) {
      merge.drain();
      if (!this.#elected.has(merge)) this.#elected.set(merge, false);
    }
  }

  /** Notes how far a record's replica has come. */
  observe(merge: StreamMerge, headers: SamplesHeaders, transaction: Transaction): void {
    const overlooked = observeRecord(merge.state, headers, this.#options.state.elections.nowMs);
    merge.noteArrivals();
    if (overlooked > 0) transaction.afterCommit(() => this.#options.metrics.fillReportsOverlooked.inc(overlooked));
  }

  /** Returns the position of the record that is being processed. */
  positionOf({ offset }: LogRecord, transaction: Transaction): Position {
    return { transaction, nowMs: this.#options.state.elections.nowMs, offset, until: offset };
  }

  /**
   * Ends the waits that ran out during a long pause of the partition. The record after the pause may show the replicas so
   * far ahead that the waiting samples would no longer count, and a new target's scrapes may be out of reach by then.
   */
  beforeRecord(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    const position = this.positionOf(record, transaction);
    if (record.timestampMs - position.nowMs <= SILENCE_MS) return undefined;
    const tickAt = (nowMs: number): Promise<void> | undefined => tickAll(this.all, { ...position, nowMs });
    return Promise.resolve(tickAt(position.nowMs + SILENCE_MS + 1)).then(() => tickAt(record.timestampMs));
  }

  /** Emits the waiting samples that are due after a record. `beforeMs` is the partition's clock before the record. */
  afterRecord(record: LogRecord, beforeMs: number, transaction: Transaction): Promise<void> | undefined {
    const { nowMs } = this.#options.state.elections;
    const isTick = ticksBetween(beforeMs, nowMs);
    if (!isTick && this.#elected.size === 0) return undefined;
    const due = isTick ? this.all : [...this.#elected.keys()];
    for (const [{ state }, isSeam] of this.#elected) if (isSeam) this.#reportSeam(state, record, transaction);
    this.#elected.clear();
    const { sampleReader, records } = this.#options;
    sampleReader.evict(nowMs);
    if (!this.all.some(({ isActive }) => isActive)) records.clear();
    records.sweep((streamId) => this.#merges.get(streamId)?.open.shareBytes);
    return tickAll(due, { transaction, nowMs, offset: record.offset, until: record.offset + 1 });
  }

  #reportSeam({ stream, elected }: StreamState, { offset }: LogRecord, transaction: Transaction): void {
    const { metrics, logger } = this.#options;
    const fields = { ...stream.name, replica: elected?.replica ?? '', epoch: elected?.epoch ?? 0, offset };
    transaction.afterCommit(() => {
      metrics.seams.inc();
      logger.info(fields, 'caught up with the newly elected replica');
    });
  }

  /** Returns a stream that waits for log time to pass, if there is one. */
  awaitingTime(): Stream | undefined {
    const { nowMs } = this.#options.state.elections;
    return this.all.find((merge) => merge.awaitsTime(nowMs))?.state.stream;
  }

  *holds(): Generator<WatermarkHold> {
    for (const { waitingFromMs: lastMs, state } of this.#merges.values()) {
      if (lastMs !== Infinity) yield { key: keyText(state.stream.key), lastMs };
    }
  }
}

function tickAll(merges: readonly StreamMerge[], position: Position, from = 0): Promise<void> | undefined {
  for (let at = from; at < merges.length; at++) {
    const ticking = merges[at]?.tick(position);
    if (ticking !== undefined) return ticking.then(() => tickAll(merges, position, at + 1));
  }
  return undefined;
}
