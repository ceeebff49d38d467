import { isFarAhead } from '@tandem/prometheus/series';

import { isTakenBack, setsClockBack } from '../log-time.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import { Inventory } from './inventory.ts';
import { Listed } from './listed.ts';
import type { SampleReader } from './sample-reader.ts';
import { GRACE_MS, isBacklog, overtakenMs, progressOf, type Situation } from './situation.ts';
import { entryIn, offsetBefore, type OffsetRange, readSlices, type Stream } from './stream.ts';

/** The list covers the reach of most targets when they become overdue, and shows which targets are new. */
const LISTED_MS = 780_000;

/** Lists a stream's recent records by their headers. */
export class RecentRecords {
  /** What each replica has, by these records. */
  inventory = new Inventory();
  readonly #options: OutputOptions;
  readonly #stream: Stream;
  readonly #reader: SampleReader;
  /** The stream's records from a log time on, in order. */
  #listed: Listed[] = [];
  #fromMs = Infinity;

  constructor(options: OutputOptions, stream: Stream, reader: SampleReader) {
    this.#options = options;
    this.#stream = stream;
    this.#reader = reader;
  }

  get memoryBytes(): number {
    return this.#listed.reduce((sum, { runs }) => sum + 24 * runs.keys.length, 0);
  }

  /** Lists the stream's newest record. */
  add(sent: Listed): void {
    this.#listed.push(sent);
    this.inventory.add(sent);
  }

  covers(fromMs: number): boolean {
    return fromMs >= this.#fromMs;
  }

  /** Reads the records from a log time on and before an offset, as far as they are not listed. */
  async cover(fromMs: number, until: number): Promise<void> {
    if (this.covers(fromMs)) return;
    const from = Math.max(0, await offsetBefore(this.#options, fromMs));
    const earlier = await this.#list({ from, until: this.#listed[0]?.offset ?? until });
    this.#listed = [...earlier, ...this.#listed];
    this.#fromMs = fromMs;
    this.inventory = new Inventory();
    for (const sent of this.#listed) this.inventory.add(sent);
  }

  /** Returns the listed records that arrived from a log time on. */
  since(fromMs: number): readonly Listed[] {
    return this.#listed.slice(this.#indexFrom(fromMs));
  }

  /** Returns the keys of the targets with the same timestamp as a replica's scrape that arrived at a log time. */
  keysAt(replica: string, timestampMs: number, arrivedMs: number): readonly number[] {
    const keys: number[] = [];
    for (let at = this.#indexFrom(arrivedMs - GRACE_MS); ; at++) {
      const sent = this.#listed[at];
      if (sent === undefined || sent.arrivedMs > arrivedMs + GRACE_MS) return keys;
      if (sent.replica === replica && sent.oldestMs <= timestampMs && timestampMs <= sent.newestMs)
        keys.push(...sent.keysAt(timestampMs));
    }
  }

  /** Checks whether a replica has just sent a backlog that may have overtaken other requests. */
  awaitsOvertaken(situation: Situation): boolean {
    if (!situation.replicas.some(({ isUnordered }) => isUnordered)) return false;
    return this.since(situation.nowMs - overtakenMs(situation) + 1).some(
      ({ isUnordered, newestMs, arrivedMs, replica }) =>
        isUnordered && isBacklog(newestMs, arrivedMs) && progressOf(situation, replica) !== undefined,
    );
  }

  /** Forgets old records. */
  sweep(nowMs: number): void {
    const fromMs = nowMs - LISTED_MS;
    if ((this.#listed[0]?.arrivedMs ?? Infinity) >= fromMs - LISTED_MS / 8) return;
    this.#listed = [...this.since(fromMs)];
    this.#fromMs = Math.max(this.#fromMs, fromMs);
    this.inventory.sweep(fromMs);
  }

  #indexFrom(fromMs: number): number {
    let from = 0;
    for (let to = this.#listed.length; from < to;) {
      const middle = (from + to) >>> 1;
      if ((this.#listed[middle]?.arrivedMs ?? Infinity) < fromMs) from = middle + 1;
      else to = middle;
    }
    return from;
  }

  async #list(range: OffsetRange): Promise<readonly Listed[]> {
    const listed: Listed[] = [];
    let clockMs = -Infinity;
    for await (const records of readSlices(this.#options, range)) {
      for (const record of records) {
        const isSetBack = setsClockBack(record, clockMs);
        clockMs = isSetBack ? record.timestampMs : Math.max(clockMs, record.timestampMs);
        if (isSetBack) setBack(listed, clockMs);
        const entry = entryIn(this.#stream, record);
        if (entry === undefined || isTakenBack(entry.headers, this.#options.state.elections.nowMs)) continue;
        listed.push(new Listed(entry, this.#reader.runsOf(entry), clockMs));
      }
    }
    const nextMs = this.#listed[0]?.arrivedMs ?? this.#options.state.elections.nowMs;
    if (isFarAhead(clockMs, nextMs)) setBack(listed, nextMs);
    return listed;
  }
}

/** Gives the records from a clock that was ahead the time to which it was set back, so that the waits for them end. */
function setBack(listed: readonly Listed[], timeMs: number): void {
  for (const sent of listed) sent.arrivedMs = Math.min(sent.arrivedMs, timeMs);
}
