import { isUpKey, type RunScrape } from '@tandem/remote-write';

import type { DescribedRuns } from '../../output/bodies.ts';
import type { ReplicaRecord } from '../../replica-record.ts';

/** A run takes its target's key, its timestamp or `NaN`, and four times its samples plus the index of its content. */
const NUMBERS = 3;
const CONTENTS: readonly RunScrape['content'][] = ['markers', 'zeros', 'values'];
/** The memory of a listed record without its runs. */
const RECORD_BYTES = 200;
/** A record with a timestamp cannot have arrived much earlier than that, or the gate refuses it. */
const EARLY_MS = 10_000;

/** Neighbouring samples of one target in a record. Times are Unix ms. */
export interface Run {
  readonly record: ListedRecord;
  readonly key: number;
  /** The position of its first sample in the body. */
  readonly from: number;
  readonly count: number;
  /** Those of its record, unless it has only one timestamp. */
  readonly oldestMs: number;
  readonly newestMs: number;
  readonly content: RunScrape['content'];
}

/** What the headers of a record of `samples` say. Its body stays in the log. */
export class ListedRecord {
  readonly offset: number;
  readonly valueBytes: number;
  readonly replica: string;
  /** Log time, Unix ms. */
  readonly arrivedMs: number;
  /** The newest timestamp of an `up` that it surely has, or `-Infinity`. */
  readonly upMs: number;
  /** Whether it may be part of what its sender has kept during a pause. */
  isBacklog = false;
  readonly #oldestMs: number;
  readonly #newestMs: number;
  readonly #runs: number[];

  constructor(
    { record, headers }: ReplicaRecord,
    { keys, counts, scrapes }: DescribedRuns,
    arrivedMs: number,
    valueBytes = record.value?.length ?? 0,
  ) {
    this.offset = record.offset;
    this.valueBytes = valueBytes;
    this.replica = headers.pair?.replica ?? '';
    this.arrivedMs = arrivedMs;
    this.#oldestMs = headers.span?.minTimestampMs ?? Infinity;
    this.#newestMs = headers.span?.maxTimestampMs ?? -Infinity;
    // A list that grows keeps spare room.
    this.#runs = new Array<number>(NUMBERS * keys.length).fill(NaN);
    let upMs = -Infinity;
    for (const [run, key] of keys.entries()) {
      const scrape = scrapes[run];
      const content = scrape?.content ?? 'values';
      this.#runs[NUMBERS * run] = key;
      this.#runs[NUMBERS * run + 1] = scrape?.timestampMs ?? NaN;
      this.#runs[NUMBERS * run + 2] = 4 * (counts[run] ?? 0) + CONTENTS.indexOf(content);
      if (isUpKey(key) && content !== 'markers') upMs = Math.max(upMs, scrape?.timestampMs ?? this.#oldestMs);
    }
    this.upMs = upMs;
  }

  get memoryBytes(): number {
    return RECORD_BYTES + 8 * this.#runs.length;
  }

  /** Calls a function with the key and the oldest timestamp of each run. */
  forEachTarget(visit: (key: number, oldestMs: number) => void): void {
    const runs = this.#runs;
    for (let at = 0; at < runs.length; at += NUMBERS) {
      visit(runs[at] ?? 0, knownOr(runs[at + 1], this.#oldestMs));
    }
  }

  /** Adds the runs that reach the timestamp which is wanted of their target. */
  collect(sinceByKey: ReadonlyMap<number, number>, into: Run[]): void {
    const runs = this.#runs;
    let from = 0;
    for (let at = 0; at < runs.length; at += NUMBERS) {
      const key = runs[at] ?? 0;
      const word = runs[at + 2] ?? 0;
      const count = word >>> 2;
      const newestMs = knownOr(runs[at + 1], this.#newestMs);
      if (newestMs >= (sinceByKey.get(key) ?? Infinity)) {
        const oldestMs = knownOr(runs[at + 1], this.#oldestMs);
        into.push({ record: this, key, from, count, oldestMs, newestMs, content: CONTENTS[word & 3] ?? 'values' });
      }
      from += count;
    }
  }
}

function knownOr(timestampMs: number | undefined, otherMs: number): number {
  return timestampMs === undefined || Number.isNaN(timestampMs) ? otherMs : timestampMs;
}

/** The recent records of all replicas of a stream, in the order of the log. */
export class RecentRecords {
  #records: ListedRecord[] = [];
  #bytes = 0;

  get all(): readonly ListedRecord[] {
    return this.#records;
  }

  get memoryBytes(): number {
    return this.#bytes;
  }

  add(record: ListedRecord): void {
    this.#records.push(record);
    this.#bytes += record.memoryBytes;
  }

  /** Returns a replica's runs of some targets by their keys, each from a timestamp on and in the order of the log. */
  runsOf(replica: string, sinceByKey: ReadonlyMap<number, number>): ReadonlyMap<number, readonly Run[]> {
    const sinceMs = sinceByKey.values().reduce((leastMs, ms) => Math.min(leastMs, ms), Infinity);
    const first = this.#records.findLastIndex(({ arrivedMs }) => arrivedMs < sinceMs - EARLY_MS) + 1;
    const runs: Run[] = [];
    for (const record of this.#records.slice(first)) if (record.replica === replica) record.collect(sinceByKey, runs);
    return Map.groupBy(runs, ({ key }) => key);
  }

  /** Returns the timestamp of the last `up` that a replica had delivered by a log time, or `-Infinity`. */
  scrapedBy(replica: string, untilMs: number): number {
    const isWanted = (record: ListedRecord): boolean =>
      record.arrivedMs <= untilMs && record.replica === replica && record.upMs !== -Infinity;
    const { upMs = -Infinity, arrivedMs = -Infinity } = this.#records.findLast(isWanted) ?? {};
    return Math.min(upMs, arrivedMs);
  }

  /** Forgets the records that arrived before a log time, and as many more as it takes to fit into a size. */
  sweep(fromMs: number, maxBytes: number): void {
    let first = 0;
    for (const { arrivedMs, memoryBytes } of this.#records) {
      if (arrivedMs >= fromMs && this.#bytes <= maxBytes) break;
      this.#bytes -= memoryBytes;
      first++;
    }
    this.#records = this.#records.slice(first);
  }
}
