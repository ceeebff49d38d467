import { LONGEST_INTERVAL_MS } from '@tandem/prometheus/series';

import { fetchEntries } from '../input/fetch-records.ts';
import { walkBody } from '../output/bodies.ts';
import { BodySamples } from '../output/body-samples.ts';
import { bodyOf, type OutputOptions, type Position, writeEarlier } from '../output/deduped-output.ts';
import type { Passage, RecordFilter } from '../output/record-filter.ts';
import type { SampleGate } from '../output/repeat-tracker.ts';
import type { WatermarkHold } from '../output/watermark.ts';
import { type ReplicaRecord, tableKeyOf } from '../replica-record.ts';
import { OVERTAKEN_MS } from './catch-up.ts';
import { CatchingSenders, replicaName, senderOf } from './catching-senders.ts';
import { OrderGate } from './order-gate.ts';
import { PACE_MS, stepOf, type WaitingRecord, WaitingSamples } from './waiting-samples.ts';

/** Beyond this many waiting samples in a partition, the key with the most stops waiting. */
const MAX_SAMPLES = 1 << 22;

/** The samples of a cluster that wait. */
export interface ClusterWait {
  readonly tenant: string;
  readonly cluster: string;
  readonly samples: number;
}

/**
 * Puts the samples of a sender in order while it catches up after a pause, whether it is an elected replica or has none
 * (SPEC.md, "Overtaken requests"). No sample waits anywhere else. It stores nothing: a recent sample that has been passed
 * to it waits exactly if it is newer than the last of its series.
 */
export class OrderKeeper {
  readonly #options: OutputOptions;
  readonly #filter: RecordFilter;
  readonly #byKey = new Map<string, WaitingSamples>();
  /** The keys whose samples leave before anything else is emitted. */
  readonly #stopped = new Set<string>();
  readonly #holds = new Map<string, WatermarkHold>();
  #senders = new CatchingSenders();

  constructor(options: OutputOptions, filter: RecordFilter) {
    this.#options = options;
    this.#filter = filter;
  }

  get waits(): readonly ClusterWait[] {
    return [...this.#byKey.values()];
  }

  holds(): Iterable<WatermarkHold> {
    return this.#holds.values();
  }

  waitingOf(tableKey: string): WaitingSamples | undefined {
    return this.#byKey.get(tableKey);
  }

  isCatchingUp(tableKey: string, replica: string, nowMs: number): boolean {
    return this.#senders.isCatchingUp(replicaName(tableKey, replica), nowMs);
  }

  /** Follows a record's sender. Returns whether the record may have overtaken others. */
  hear(entry: ReplicaRecord): boolean {
    return this.#senders.hear(entry);
  }

  /**
   * Emits a record, apart from the samples that must wait. Returns a promise only if it has to read the log.
   *
   * @param gate may drop samples before that
   */
  accept(passage: Passage, gate?: SampleGate): Promise<void> | undefined {
    const { record, headers } = passage;
    const key = tableKeyOf(record.key);
    const reachedMs = this.#senders.reachedMs(senderOf(passage));
    const mayOvertake = this.hear(passage);
    const gates = gate === undefined ? [] : [gate];
    if (headers.span === undefined || !(mayOvertake || this.#byKey.has(key))) {
      return this.#filter.pass(passage, { gates, reachedMs });
    }
    // A hole begins before the pause, and the table may have forgotten that time since. The same goes for an overtaken
    // request, which may follow a hole itself.
    const apartMs = reachedMs === -Infinity ? 0 : Math.abs(headers.span.minTimestampMs - reachedMs);
    const reading = this.#filter.prepare(passage, Math.min(LONGEST_INTERVAL_MS, apartMs + PACE_MS));
    const pass = (): Promise<void> | undefined =>
      this.#withGate(passage, mayOvertake, (own) => this.#filter.pass(passage, { gates: [...gates, own], reachedMs }));
    return reading === undefined ? pass() : reading.then(pass);
  }

  /** Finds those samples of a record that were waiting when the partition's last owner stopped. */
  async restore(passage: Omit<Passage, 'transaction'>, gate?: SampleGate): Promise<void> {
    const { settings, state } = this.#options;
    await this.#filter.prepare(passage);
    const samples = new BodySamples();
    if (!walkBody(bodyOf(this.#options, passage, passage.epoch !== undefined), settings, samples).ok) return;
    const table = state.index.table(tableKeyOf(passage.record.key));
    this.#withGate(passage, true, (own) => {
      for (let at = 0; at < samples.length; at++) {
        const row = table.find(samples.high(at), samples.low(at));
        const isNewer = row < 0 || samples.timestampMs(at) > table.lastMs(row);
        if (isNewer && (row < 0 || gate?.hold(row, samples, at) === undefined)) own.add(samples, at);
      }
    });
  }

  /** Tells the watermark of all that has been restored. */
  async resume(): Promise<void> {
    for (const [key, waiting] of this.#byKey) {
      await this.#coverWaiting(key, waiting);
      this.#announce(key, waiting);
    }
  }

  /** Forgets how far the senders have come, because the clock has been set back. */
  restart(): void {
    this.#senders = new CatchingSenders();
  }

  /** Lets all samples of a key leave, because their replica is no longer elected. */
  stopWaiting(tableKey: string): void {
    if (this.#byKey.has(tableKey)) this.#stopped.add(tableKey);
  }

  /** Emits the samples that no longer wait for anything. Returns a promise only if there are any. */
  releaseStopped(position: Position): Promise<void> | undefined {
    return this.#stopped.size === 0 ? undefined : this.#releaseAll([...this.#stopped], position);
  }

  /** Emits the waiting samples that are due after a record. Unless too many wait, that happens only at a tick. */
  afterRecord(position: Position, isTick: boolean): Promise<void> | undefined {
    if (this.#byKey.size === 0) return undefined;
    const samplesOf = (key: string): number => this.#byKey.get(key)?.samples ?? 0;
    const keys = [...this.#byKey.keys()].sort((a, b) => samplesOf(b) - samplesOf(a) || (a < b ? -1 : 1));
    if (keys.reduce((sum, key) => sum + samplesOf(key), 0) > MAX_SAMPLES) this.stopWaiting(keys[0] ?? '');
    return isTick ? this.#releaseAll(keys, position) : this.releaseStopped(position);
  }

  #withGate<Result>(
    passage: Omit<Passage, 'transaction'>,
    mayOvertake: boolean,
    use: (gate: OrderGate) => Result,
  ): Result {
    const { record, headers } = passage;
    const key = tableKeyOf(record.key);
    const waiting =
      this.#byKey.get(key) ?? new WaitingSamples(headers.tenant, headers.pair?.cluster ?? headers.agent ?? '');
    const isFirst = waiting.samples === 0;
    const result = use(new OrderGate(this.#options.state.index.table(key), waiting, passage, mayOvertake));
    if (isFirst && waiting.samples > 0) {
      this.#byKey.set(key, waiting);
      this.#announce(key, waiting);
    }
    return result;
  }

  /** Makes the table of a key show the interval of each series that waits. */
  async #coverWaiting(key: string, waiting: WaitingSamples): Promise<void> {
    const { index, elections } = this.#options.state;
    let sinceMs = Infinity;
    for (const { oldestMs } of waiting.series()) sinceMs = Math.min(sinceMs, oldestMs - PACE_MS);
    index.touch(key, elections.nowMs);
    if (!index.covers(key, sinceMs)) await this.#filter.lookBack(key, sinceMs);
  }

  async #releaseAll(keys: readonly string[], position: Position): Promise<void> {
    for (const key of keys) await this.#release(key, position);
  }

  async #release(key: string, position: Position): Promise<void> {
    const options = this.#options;
    const isStopped = this.#stopped.delete(key);
    const waiting = this.#byKey.get(key);
    if (waiting === undefined) return;
    await this.#coverWaiting(key, waiting);
    const { nowMs, transaction, offset: fill } = position;
    const isDue = ({ sender, arrivedMs }: WaitingRecord): boolean =>
      isStopped || nowMs - arrivedMs >= OVERTAKEN_MS || !this.#senders.mayHaveMore(sender, nowMs);
    const records = new Map(waiting.records);
    const turns = waiting.release(options.state.index.table(key), isDue);
    for (const { offset, positions } of turns) {
      const { epoch, valueBytes = 0 } = records.get(offset) ?? {};
      for await (const entry of fetchEntries(options, [{ offset, valueBytes }])) {
        writeEarlier(options, transaction, entry, positions, { epoch, reason: 'order', fill });
      }
    }
    if (waiting.samples === 0) this.#byKey.delete(key);
    this.#announce(key, waiting);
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
    watermark.setHeld(key, sampleMs);
    if (lastMs === Infinity) this.#holds.delete(key);
    else this.#holds.set(key, { key, lastMs });
    watermark.noteHold({ key, lastMs });
  }
}
