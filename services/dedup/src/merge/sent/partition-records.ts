import { CLOCKS_APART_MS, isFarAhead } from '@tandem/prometheus/series';
import type { TargetRuns } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

import { isTakenBack, setsClockBack } from '../../log-time.ts';
import type { OutputOptions } from '../../output/deduped-output.ts';
import type { ReplicaRecord } from '../../replica-record.ts';
import type { Reach } from '../reach.ts';
import { heldFromMs } from '../situation.ts';
import { Listed } from './listed.ts';
import { offsetBefore, readSlices, streamEntryOf } from './read-again.ts';
import { RecentRecords } from './recent-records.ts';
import type { SampleReader } from './sample-reader.ts';

/** The lists cover the reach of most targets when they become overdue, and show which targets are new. */
const LISTED_MS = 780_000;
/** Old records are forgotten this often, because that copies the lists. */
const SWEEP_EVERY_MS = 60_000;
/**
 * Guests' records up to this size stay at hand. One missed scrape of an exporter leaves a hole under each of its names,
 * and every name would read its scattered records again while the partition waits.
 */
const SMALL_BYTES = 4096;

/**
 * Lists the recent records of all streams of a partition. It reads them once, when the first stream asks, and from then
 * on lists each record as it comes. So neither an election nor a new cluster reads the log again.
 */
export class PartitionRecords {
  readonly #options: OutputOptions;
  readonly #reader: SampleReader;
  readonly #byStream = new Map<string, RecentRecords>();
  /** The log time and the offset from which all streams have been listed. */
  #start: { readonly fromMs: number; readonly offset: number } | undefined;
  #sweptAtMs = -Infinity;

  constructor(options: OutputOptions, reader: SampleReader) {
    this.#options = options;
    this.#reader = reader;
  }

  of(streamId: string): RecentRecords {
    return entryOf(
      this.#byStream,
      streamId,
      () => new RecentRecords((reach, until) => this.#cover(streamId, reach, until)),
    );
  }

  /** Lists the partition's newest record, unless it has no samples or no stream has asked for records yet. */
  add(streamId: string, entry: ReplicaRecord, clockMs: number, runs?: TargetRuns): Listed | undefined {
    if (this.#start === undefined || entry.headers.samples === 0) return undefined;
    const sent = new Listed(entry, runs ?? this.#reader.runsOf(entry), clockMs);
    this.of(streamId).add(sent);
    if (sent.isGuest && sent.valueBytes <= SMALL_BYTES) this.#reader.keep(entry);
    return sent;
  }

  /** Forgets all records, and lists none until a stream asks again. */
  clear(): void {
    this.#options.state.passed.clear();
    this.#options.state.skimmed.clear();
    if (this.#start === undefined) return;
    this.#start = undefined;
    this.#sweptAtMs = -Infinity;
    for (const recent of this.#byStream.values()) recent.sweep(Infinity);
  }

  /**
   * Forgets old records, and the empty lists that are not in use.
   *
   * @param shareOf returns a stream's share of the budget in bytes, or nothing if it has no merge
   */
  sweep(shareOf: (streamId: string) => number | undefined): void {
    const { nowMs } = this.#options.state.elections;
    if (nowMs < this.#sweptAtMs + SWEEP_EVERY_MS) return;
    this.#sweptAtMs = nowMs;
    const keptFromMs = heldFromMs({ nowMs, windowMs: this.#options.state.activeSettings.current.seamWindowMs });
    for (const [streamId, recent] of this.#byStream) {
      recent.sweep(nowMs - LISTED_MS);
      const shareBytes = shareOf(streamId);
      if (recent.memoryBytes > (shareBytes ?? 0)) recent.thin(LISTED_MS + CLOCKS_APART_MS, keptFromMs);
      if (recent.first === undefined && shareBytes === undefined) this.#byStream.delete(streamId);
    }
  }

  /** Records that are older than the lists' usual span are listed only for the stream that asks. */
  async #cover(streamId: string, reach: Reach, until: number): Promise<void> {
    const { state } = this.#options;
    const fromMs = Math.max(reach.fromMs, state.elections.nowMs - LISTED_MS);
    if (fromMs < (this.#start?.fromMs ?? Infinity)) {
      const offset = await this.#read(fromMs, this.#start?.offset ?? until);
      this.#start = { fromMs, offset };
      state.passed.clear();
      state.skimmed.clear();
    }
    const recent = this.of(streamId);
    if (reach.fromMs >= Math.min(fromMs, recent.extendedFromMs) || recent.beginsBefore(reach.oldestMs)) return;
    await this.#read(reach.fromMs, recent.first?.offset ?? until, streamId);
    recent.extendedFromMs = reach.fromMs;
  }

  /** Lists the records from a log time on and before an offset, of all streams or of one. Returns where it began. */
  async #read(fromMs: number, until: number, onlyId?: string): Promise<number> {
    const { elections, passed, skimmed } = this.#options.state;
    const context = { ...this.#options, reader: skimmed.reader };
    const from = Math.min(until, Math.max(0, await offsetBefore(context, fromMs)));
    const found = new Map<string, Listed[]>();
    let clockMs = -Infinity;
    for await (const records of readSlices(context, { from, until, isTransient: true })) {
      for (const record of records) {
        const isSetBack = setsClockBack(record, clockMs);
        clockMs = isSetBack ? record.timestampMs : Math.max(clockMs, record.timestampMs);
        if (isSetBack) found.clear();
        const entry = streamEntryOf(record);
        if (entry === undefined || isTakenBack(entry.headers, elections.nowMs)) continue;
        if (onlyId !== undefined && entry.streamId !== onlyId) continue;
        const body = skimmed.bodyOf(record);
        const sent = new Listed(entry, body?.runs ?? this.#reader.runsOf(entry), clockMs, body?.valueBytes);
        sent.hasPassed = passed.has(entry);
        entryOf(found, entry.streamId, () => []).push(sent);
      }
    }
    for (const [streamId, listed] of found) {
      const recent = this.of(streamId);
      // Nothing waits in the records from before the clock was set back, and their times would disturb the order.
      if (!isFarAhead(clockMs, recent.first?.arrivedMs ?? elections.nowMs)) recent.prepend(listed);
    }
    return from;
  }
}
