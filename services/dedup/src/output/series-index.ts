import { SeriesTable, isFarAhead, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import { EmittedTargets } from './emitted-targets.ts';
import { type Growth, SeriesGrowth } from './series-growth.ts';
import { Sources } from './sources.ts';

/** A table of at least this size is pruned each time it doubles. */
const PRUNE_FROM = 20_000;
/** Prunings keep this distance in log time, because each copies the table. */
const PRUNE_INTERVAL_MS = 600_000;
/** Series silent for this long before the newest sample of their key may be forgotten, ms. */
const KEEP_MS = 3_600_000;
/** After this silence they are forgotten if they make up most of a table, and nobody asks about their time. */
const CHURN_KEEP_MS = 1_200_000;
/** Idle keys are swept whenever log time passes a multiple of this. */
const SWEEP_INTERVAL_MS = 60_000;

/** The series of one record key. */
interface KeyEntry {
  /** It has the key's series table. */
  targets: EmittedTargets;
  readonly sources: Sources;
  readonly growth: SeriesGrowth;
  /** The far-ahead timestamps, if there were any. */
  ahead?: SeriesTable;
  /** A sample of an unknown series is new if it is later than this, Unix ms. Otherwise the log has to be checked. */
  floorMs: number;
  /** The newest emitted sample, Unix ms. */
  highMs: number;
  /** Log time of its newest record, Unix ms. */
  lastSeenMs: number;
  pruneAt: number;
  /** Log time of the last pruning, Unix ms. */
  prunedAtMs: number;
  /** The oldest sample time that the table has had to cover since a log time, both Unix ms. */
  asked?: { readonly sinceMs: number; oldestMs: number };
}

/**
 * Holds the newest sample of every series by record key, to detect repeats. Evicting series raises a floor, and
 * callers must check the log for samples at or below it.
 */
export class SeriesIndex {
  readonly #entries = new Map<string, KeyEntry>();
  #floorMs: number;
  #sweptMark = -Infinity;

  /** @param floorMs the newest emitted sample that the index will not be given, Unix ms, or `-Infinity` */
  constructor(floorMs: number) {
    this.#floorMs = floorMs;
  }

  /** Returns a key's table, which is valid for samples later than its floor. */
  table(key: string): SeriesTable {
    return this.#entry(key).targets.table;
  }

  /** Returns the rows of a key's table by target. Only those of an HA pair have one. */
  targets(key: string): EmittedTargets {
    return this.#entry(key).targets;
  }

  /** Returns the numbering of the sources in a key's table. */
  sources(key: string): Sources {
    return this.#entry(key).sources;
  }

  /** Returns the newest far-ahead timestamp of each series of a key, if there are any. */
  ahead(key: string): SeriesTable | undefined {
    return this.#entries.get(key)?.ahead;
  }

  /** Returns the table of far-ahead timestamps, creating it if necessary. */
  openAhead(key: string): SeriesTable {
    return (this.#entry(key).ahead ??= new SeriesTable({ capacity: 0 }));
  }

  /** Returns a key's newest emitted sample, Unix ms. */
  highMs(key: string): number {
    return this.#entries.get(key)?.highMs ?? -Infinity;
  }

  /** Returns the time, Unix ms, up to which a key's samples may be repeats that the index does not know. */
  floorMs(key: string): number {
    return this.#entries.get(key)?.floorMs ?? this.#floorMs;
  }

  /** Checks whether a key's table knows its samples from a time on, Unix ms, and notes that they are needed. */
  covers(key: string, sinceMs: number): boolean {
    const asked = this.#entries.get(key)?.asked;
    if (asked !== undefined && sinceMs < asked.oldestMs) asked.oldestMs = sinceMs;
    return this.floorMs(key) < sinceMs;
  }

  /** Replaces a key's table with a rebuilt one. */
  replace(key: string, targets: EmittedTargets, floorMs: number): void {
    const entry = this.#entry(key);
    entry.targets = targets;
    entry.floorMs = floorMs;
    entry.pruneAt = Math.max(PRUNE_FROM, targets.table.size * 2);
  }

  /** Forgets all series when the clock is set back. They are read from the log again, without what was far ahead. */
  restart(nowMs: number): void {
    for (const [key, { highMs, floorMs, sources, lastSeenMs }] of new Map(this.#entries)) {
      this.#entries.delete(key);
      const times = { floorMs: Math.max(this.#floorMs, floorMs, highMs), highMs: Math.min(highMs, nowMs) };
      Object.assign(this.#entry(key), { sources, lastSeenMs }, times);
    }
  }

  /** Notes a key's newest emitted sample. */
  advanced(key: string, maxTimestampMs: number): void {
    const entry = this.#entry(key);
    entry.highMs = Math.max(entry.highMs, maxTimestampMs);
    entry.growth.advanced(entry.targets.table, entry.highMs);
  }

  /** Removes a key's old series if its table has grown, or has little else. */
  prune(key: string): void {
    const entry = this.#entry(key);
    forgetChurn(entry);
    if (entry.targets.table.size < entry.pruneAt || entry.lastSeenMs < entry.prunedAtMs + PRUNE_INTERVAL_MS) return;
    entry.prunedAtMs = entry.lastSeenMs;
    forget(entry, entry.highMs - KEEP_MS);
  }

  /** Marks a key as active at a log time. */
  touch(key: string, timestampMs: number): void {
    const entry = this.#entry(key);
    if (isFarAhead(entry.prunedAtMs, timestampMs)) entry.prunedAtMs = timestampMs;
    entry.lastSeenMs = isFarAhead(entry.lastSeenMs, timestampMs)
      ? timestampMs
      : Math.max(entry.lastSeenMs, timestampMs);
  }

  /** Evicts the keys that have been silent for `idleMs`, once per minute of log time. */
  sweep(nowMs: number, idleMs: number): void {
    const mark = Math.floor(nowMs / SWEEP_INTERVAL_MS);
    if (mark === this.#sweptMark) return;
    this.#sweptMark = mark;
    for (const [key, { lastSeenMs, floorMs, highMs }] of this.#entries) {
      if (nowMs - lastSeenMs < idleMs) continue;
      this.#entries.delete(key);
      this.#floorMs = Math.max(this.#floorMs, floorMs, highMs);
    }
  }

  /** Lists the growth of each key that has been sending for long enough. */
  *growths(): Iterable<readonly [string, Growth]> {
    for (const [key, { targets, growth }] of this.#entries) {
      const known = growth.of(targets.table);
      if (known !== undefined) yield [key, known];
    }
  }

  /** Returns the number of a key's series. */
  sizeOf(key: string): number {
    return this.#entries.get(key)?.targets.table.size ?? 0;
  }

  get size(): number {
    let size = 0;
    for (const { targets } of this.#entries.values()) size += targets.table.size;
    return size;
  }

  get memoryBytes(): number {
    let bytes = 0;
    for (const { targets } of this.#entries.values()) bytes += targets.table.memoryBytes + targets.memoryBytes;
    return bytes;
  }

  #entry(key: string): KeyEntry {
    let entry = this.#entries.get(key);
    if (entry === undefined) {
      // Most keys have few series, and the smallest table takes only 256 bytes.
      const table = new SeriesTable({ capacity: 0 });
      entry = {
        targets: new EmittedTargets(table),
        sources: new Sources(),
        growth: new SeriesGrowth(),
        floorMs: this.#floorMs,
        highMs: -Infinity,
        lastSeenMs: -Infinity,
        pruneAt: PRUNE_FROM,
        prunedAtMs: -Infinity,
      };
      this.#entries.set(key, entry);
    }
    return entry;
  }
}

/** Gives back the memory of an explosion. Every series has had a sample, and so has asked, between two looks. */
function forgetChurn(entry: KeyEntry): void {
  const { asked, lastSeenMs } = entry;
  const { table } = entry.targets;
  const isDue = asked === undefined || Math.abs(lastSeenMs - asked.sinceMs) >= SLOWEST_SCRAPE_MS;
  if (!isDue) return;
  entry.asked = { sinceMs: lastSeenMs, oldestMs: Infinity };
  if (asked === undefined || table.size < PRUNE_FROM) return;
  const beforeMs = Math.min(entry.highMs - CHURN_KEEP_MS, asked.oldestMs);
  let kept = 0;
  for (let row = 0; row < table.size; row++) if (table.isSeenSince(row, beforeMs)) kept++;
  if (kept < table.size / 2) forget(entry, beforeMs);
}

function forget(entry: KeyEntry, beforeMs: number): void {
  if (entry.targets.prune(beforeMs) + (entry.ahead?.prune(beforeMs) ?? 0) > 0) {
    entry.floorMs = Math.max(entry.floorMs, beforeMs - 1);
  }
  entry.pruneAt = Math.max(PRUNE_FROM, entry.targets.table.size * 2);
}
