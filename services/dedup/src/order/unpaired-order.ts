import { firstRecordFrom, type LogRecord } from '@tandem/log';
import { isFarAhead, LONGEST_INTERVAL_MS, QUEUES_APART_MS } from '@tandem/prometheus/series';
import { decodeSamplesHeaders, isBody } from '@tandem/records';

import { sourceOf } from '../context.ts';
import type { RequestTimes } from '../election/catch-up.ts';
import { overtakenMs, ticksBetween } from '../merge/situation.ts';
import { BATCHES_MS, OVERTAKEN_MS } from '../merge/waits.ts';
import { offsetAt, readSlices } from '../merge/sent/read-again.ts';
import { BodySamples } from '../output/body-samples.ts';
import { type OutputOptions, writeWaited } from '../output/deduped-output.ts';
import type { RecordFilter } from '../output/record-filter.ts';
import type { Transaction } from '../output/transaction.ts';
import { NOTHING_HELD, type WatermarkHold } from '../output/watermark.ts';
import { judgedRecord, type ReplicaRecord, requestTimesOf, tableKeyOf } from '../replica-record.ts';
import { CatchingSenders, senderOf } from './catching-senders.ts';
import { OrderGate } from './order-gate.ts';
import { stepOf, type WaitingRecord, WaitingSamples } from './waiting-samples.ts';

/** Beyond this many waiting samples in a partition, the key with the most stops waiting. */
const MAX_SAMPLES = 1 << 22;

/** This much of a series shows an interval of up to a minute. Slower ones wait with the others of their request. */
const PACE_MS = 130_000;

interface RecalledRequest extends RequestTimes {
  readonly sender: string;
  readonly key: string;
  /** Whether an earlier release may have let its samples wait. */
  readonly isUnordered: boolean;
}

/** The samples of a cluster that wait. */
export interface ClusterWait {
  readonly tenant: string;
  readonly cluster: string;
  readonly samples: number;
}

/**
 * Puts the samples of senders without a replica in order, while they catch up after a pause (SPEC.md,
 * "Overtaken requests"). It stores nothing: a recent sample waits exactly if it is newer than the last of its series.
 */
export class UnpairedOrder {
  readonly #options: OutputOptions;
  readonly #filter: RecordFilter;
  readonly #byKey = new Map<string, WaitingSamples>();
  #senders = new CatchingSenders();
  readonly #holds = new Map<string, WatermarkHold>();

  constructor(options: OutputOptions, filter: RecordFilter) {
    this.#options = options;
    this.#filter = filter;
  }

  /** A tenant whose samples wait for log time to pass. */
  get waitingTenant(): string | undefined {
    for (const { tenant } of this.#byKey.values()) return tenant;
    return undefined;
  }

  get waits(): readonly ClusterWait[] {
    return [...this.#byKey.values()];
  }

  holds(): Iterable<WatermarkHold> {
    return this.#holds.values();
  }

  /** Processes a record that takes part in no election. Returns a promise only if it has to read the log. */
  accept(entry: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { record, headers } = entry;
    const key = tableKeyOf(record.key);
    const sender = senderOf(entry);
    const reachedMs = this.#senders.reachedMs(sender);
    const request = requestTimesOf(headers, record.timestampMs);
    const mayOvertake = request !== undefined && this.#senders.hear(sender, request) && this.#waitMs > 0;
    if (headers.span === undefined || !(mayOvertake || this.#byKey.has(key))) {
      return this.#filter.pass({ record, headers, transaction });
    }
    // A hole begins before the pause, and the table may have forgotten that time since. The same goes for an overtaken
    // request, which may follow a hole itself.
    const apartMs = reachedMs === Infinity ? 0 : Math.abs(headers.span.minTimestampMs - reachedMs);
    const reading = this.#filter.prepare(entry, Math.min(LONGEST_INTERVAL_MS, apartMs + PACE_MS));
    const runs = { keys: [0], counts: [headers.samples] };
    const pass = (): Promise<void> | undefined =>
      this.#withGate(entry, mayOvertake, (gate) => this.#filter.pass({ record, headers, transaction, gate, runs }));
    return reading === undefined ? pass() : reading.then(pass);
  }

  /** Forgets how far the senders have come, because the clock has been set back. */
  restart(): void {
    this.#senders = new CatchingSenders();
  }

  #withGate<Result>(entry: ReplicaRecord, mayOvertake: boolean, use: (gate: OrderGate) => Result): Result {
    const key = tableKeyOf(entry.record.key);
    const waiting =
      this.#byKey.get(key) ??
      new WaitingSamples(entry.headers.tenant, entry.headers.pair?.cluster ?? entry.headers.agent ?? '');
    const isFirst = waiting.samples === 0;
    const result = use(new OrderGate(this.#options.state.index.table(key), waiting, entry, mayOvertake));
    if (isFirst && waiting.samples > 0) {
      this.#byKey.set(key, waiting);
      this.#announce(key, waiting);
    }
    return result;
  }

  /** Emits the waiting samples that are due after a record. `beforeMs` is the partition's clock before the record. */
  afterRecord({ offset }: LogRecord, beforeMs: number, transaction: Transaction): Promise<void> | undefined {
    if (this.#byKey.size === 0) return undefined;
    const keys = [...this.#byKey.keys()];
    const samplesOf = (key: string): number => this.#byKey.get(key)?.samples ?? 0;
    const isFull = keys.reduce((sum, key) => sum + samplesOf(key), 0) > MAX_SAMPLES;
    if (!isFull && !ticksBetween(beforeMs, this.#options.state.elections.nowMs)) return undefined;
    keys.sort((a, b) => samplesOf(b) - samplesOf(a) || (a < b ? -1 : 1));
    return (async (): Promise<void> => {
      for (const key of keys) await this.#release(key, isFull && key === keys[0], offset, transaction);
    })();
  }

  /** Finds the samples that were waiting at an offset, after a takeover. */
  async restore(until: number): Promise<void> {
    const { state } = this.#options;
    const sinceMs = state.elections.nowMs - OVERTAKEN_MS - QUEUES_APART_MS;
    const recentFrom = await offsetAt(this.#skimming, sinceMs);
    const recent = await this.#requestsIn(recentFrom, until);
    // A sender that was catching up at that time has paused, or has gained on its backlog, within one more wait.
    const earlierFrom = recent.length === 0 ? recentFrom : await offsetAt(this.#skimming, sinceMs - OVERTAKEN_MS);
    const keys = new Set<string>();
    const hear = (request: RecalledRequest): void => {
      const mayOvertake = this.#senders.hear(request.sender, request) || request.isUnordered;
      const isLate = request.receivedAtMs - request.newestMs > BATCHES_MS;
      if (mayOvertake || isLate) keys.add(request.key);
    };
    for (const request of await this.#requestsIn(earlierFrom, recentFrom)) hear(request);
    for (const request of recent) {
      // The last owner may have held this request for a pause that began before the requests that are read here.
      if (!this.#senders.knowsPace(request.sender)) keys.add(request.key);
      hear(request);
    }
    const from = keys.size === 0 ? until : recentFrom;
    const samples = new BodySamples();
    for await (const entry of this.#read(from, until)) {
      const { record, headers } = entry;
      const key = tableKeyOf(record.key);
      if (!keys.has(key)) continue;
      await this.#filter.prepare(entry);
      state.history.observe(record, { ...headers, sourceOffset: record.offset }, samples.clear());
      const table = state.index.table(key);
      this.#withGate(entry, true, (gate) => {
        for (let at = 0; at < samples.length; at++) {
          const lastMs = table.get(samples.high(at), samples.low(at)) ?? -Infinity;
          if (samples.timestampMs(at) > lastMs) gate.add(samples, at);
        }
      });
    }
    for (const [key, waiting] of this.#byKey) {
      await this.#coverWaiting(key, waiting);
      this.#announce(key, waiting);
    }
  }

  async #requestsIn(from: number, until: number): Promise<readonly RecalledRequest[]> {
    const requests: RecalledRequest[] = [];
    for await (const entry of this.#read(from, until, this.#skimming)) {
      const { record, headers } = entry;
      const times = requestTimesOf(headers, record.timestampMs);
      const isUnordered = headers.unordered === true;
      if (times !== undefined)
        requests.push({ key: tableKeyOf(record.key), sender: senderOf(entry), isUnordered, ...times });
    }
    return requests;
  }

  /** Its records may have no value. */
  get #skimming(): OutputOptions {
    return { ...this.#options, reader: this.#options.state.skimmed.reader };
  }

  get #waitMs(): number {
    return overtakenMs({ windowMs: this.#options.state.activeSettings.current.seamWindowMs });
  }

  /** Makes the table of a key show the interval of each series that waits. */
  async #coverWaiting(key: string, waiting: WaitingSamples): Promise<void> {
    const { index, elections } = this.#options.state;
    let sinceMs = Infinity;
    for (const { oldestMs } of waiting.series()) sinceMs = Math.min(sinceMs, oldestMs - LONGEST_INTERVAL_MS);
    index.touch(key, elections.nowMs);
    if (!index.covers(key, sinceMs)) await this.#filter.lookBack(key, sinceMs);
  }

  async #release(key: string, isAllDue: boolean, decidedAt: number, transaction: Transaction): Promise<void> {
    const { index, elections } = this.#options.state;
    const waiting = this.#byKey.get(key);
    if (waiting === undefined) return;
    await this.#coverWaiting(key, waiting);
    const { nowMs } = elections;
    const isDue = ({ sender, arrivedMs }: WaitingRecord): boolean =>
      isAllDue ||
      nowMs - arrivedMs >= Math.min(this.#waitMs, this.#senders.waitMs(sender, nowMs)) ||
      isFarAhead(arrivedMs, nowMs);
    const dueOffsets = new Set([...waiting.records].flatMap(([offset, record]) => (isDue(record) ? offset : [])));
    const table = index.table(key);
    table.setSource(index.sources(key).idOf(undefined, undefined));
    const released = waiting.release(table, dueOffsets);
    for (const [offset, positions] of released) await this.#emit(offset, positions, decidedAt, transaction);
    if (waiting.samples === 0) this.#byKey.delete(key);
    this.#announce(key, waiting);
  }

  async #emit(offset: number, positions: number[], decidedAt: number, transaction: Transaction): Promise<void> {
    const options = this.#options;
    const { reader, partition, signal, metrics, logger } = options;
    const record = await firstRecordFrom(reader, sourceOf(options), { from: offset, until: offset + 1 });
    signal.throwIfAborted();
    const entry = record?.offset === offset ? unpairedEntry(record) : undefined;
    if (entry && writeWaited(options, transaction, entry, positions, { epoch: undefined, fill: decidedAt })) return;
    transaction.afterCommit(() => {
      metrics.fillForgotten.inc();
      logger.warn({ partition, offset }, 'cannot emit samples that have waited: their record can no longer be read');
    });
  }

  /** Tells the watermark what a key holds back. The samples that are missing lie after the last of each series. */
  #announce(key: string, waiting: WaitingSamples): void {
    const { index, watermark } = this.#options.state;
    const table = index.table(key);
    let lastMs = Infinity;
    let sampleMs = Infinity;
    for (const { high, low, oldestMs } of waiting.series()) {
      const row = table.find(high, low);
      const isUnknown = stepOf(table, row, oldestMs) === 'unknown';
      lastMs = Math.min(lastMs, isUnknown ? oldestMs - 1 : table.lastMs(row));
      if (isUnknown) sampleMs = Math.min(sampleMs, oldestMs);
    }
    watermark.setHeld(key, { ...NOTHING_HELD, sampleMs });
    if (lastMs === Infinity) this.#holds.delete(key);
    else this.#holds.set(key, { key, lastMs });
    watermark.noteHold({ key, lastMs });
  }

  async *#read(from: number, until: number, options: OutputOptions = this.#options): AsyncGenerator<ReplicaRecord> {
    for await (const records of readSlices(options, { from, until, isTransient: true })) {
      yield* records.flatMap((record) => unpairedEntry(record) ?? []);
    }
  }
}

function unpairedEntry(record: LogRecord): ReplicaRecord | undefined {
  const decoded = isBody(record.headers) ? decodeSamplesHeaders(record.headers) : undefined;
  if (decoded?.ok !== true || decoded.headers.span === undefined) return undefined;
  const { headers } = decoded;
  return judgedRecord(headers, record.timestampMs) === undefined ? { record, headers } : undefined;
}
