import { isFarAhead, FAR_AHEAD_MS } from '@tandem/prometheus/series';
import type { SeriesTable } from '@tandem/prometheus/series';
import type { TargetRuns } from '@tandem/remote-write';

import type { BodySamples } from './body-samples.ts';
import type { Source } from './sources.ts';

/** A series belongs to its target for this long after it was last seen, which is more than the longest interval. */
const MEMBER_MS = 360_000;
/** Intervals within this factor of each other are the same, apart from jitter. */
const SAME_INTERVAL = 1.1;
/** This buffer spares an allocation for each target. */
const INTERVALS: number[] = [];

/** Who sent some samples, and the time that it had reached by then, Unix ms. */
export interface Origin extends Source {
  readonly seenMs: number;
}

/** A target as the output has left it. Times are Unix ms. */
export class EmittedTarget {
  /** The time of its newest sample, as `scrapeTimeMs` gives it, and where that came from. */
  lastMs = -Infinity;
  source = '';
  epoch = 0;
  seenMs = -Infinity;
  /** The time of the first sample since the source last changed. */
  movedMs = -Infinity;
  /** Whether any sample of that time is more than a stale marker, and not far ahead. */
  hasData = false;
  /** The merge has found it overdue, and no replica had anything for it. */
  isGivenUp = false;
  /** These two belong to `EmittedTargets`. */
  firstRow = -1;
  shape: Shape | undefined;

  note(timeMs: number, isData: boolean, { replica, epoch, seenMs }: Origin): void {
    this.shape = undefined;
    if (timeMs < this.lastMs) return;
    const isNewer = timeMs > this.lastMs;
    if (replica !== this.source && this.source !== '') this.movedMs = timeMs;
    this.lastMs = timeMs;
    this.source = replica;
    this.epoch = epoch;
    this.seenMs = isNewer ? seenMs : Math.max(this.seenMs, seenMs);
    this.hasData = isData || (!isNewer && this.hasData);
    this.isGivenUp = false;
  }
}

/** What the series of a target show. */
interface Shape {
  /** The median of their intervals, or NaN if none shows one. */
  readonly intervalMs: number;
  /** The number of them that have not ended. */
  readonly running: number;
}

/**
 * Returns the time by which a sample is ordered within its target. A timestamp that is far ahead would hide all the
 * correct ones of the target, so it counts as the earliest time at which its scrape can have been.
 */
export function scrapeTimeMs(timestampMs: number, receivedAtMs: number): number {
  return isFarAhead(timestampMs, receivedAtMs) ? receivedAtMs - FAR_AHEAD_MS : timestampMs;
}

/** Groups the rows of one series table by target. Like the table, it is rebuilt from `deduped`. */
export class EmittedTargets {
  readonly table: SeriesTable;
  readonly all = new Map<number, EmittedTarget>();
  /** Each row's successor in its target, plus 2. 1 ends a target, and 0 is a row without one. */
  #next = new Int32Array(0);
  #linkedRows = 0;

  constructor(table: SeriesTable) {
    this.table = table;
  }

  get memoryBytes(): number {
    return this.#next.byteLength;
  }

  open(key: number): EmittedTarget {
    let target = this.all.get(key);
    if (target === undefined) this.all.set(key, (target = new EmittedTarget()));
    return target;
  }

  /**
   * Notes a body after the table has recorded it.
   *
   * @param dropped the ascending positions of the samples that were not emitted in order
   */
  noteBody(
    samples: BodySamples,
    { keys, counts }: TargetRuns,
    origin: Origin,
    receivedAtMs: number,
    dropped: readonly number[] = [],
  ): void {
    const hasNewRows = this.table.size > this.#linkedRows;
    let position = 0;
    let skipped = 0;
    for (let run = 0; run < keys.length; run++) {
      const target = this.open(keys[run] ?? 0);
      let notedMs = NaN;
      target.shape = undefined;
      for (const end = position + (counts[run] ?? 0); position < end; position++) {
        if (hasNewRows) this.link(target, this.table.find(samples.high(position), samples.low(position)));
        const timestampMs = samples.timestampMs(position);
        if (skipped < dropped.length && dropped[skipped] === position) skipped++;
        else if (timestampMs !== notedMs) {
          const timeMs = scrapeTimeMs(timestampMs, receivedAtMs);
          const isStale = samples.isStale(position);
          target.note(timeMs, !isStale && timeMs === timestampMs, origin);
          if (!isStale) notedMs = timestampMs;
        }
      }
    }
  }

  /** Adds a row to its target, unless it is there. */
  link(target: EmittedTarget, row: number): void {
    if (row < 0 || (row < this.#next.length && this.#next[row] !== 0)) return;
    if (row >= this.#next.length) {
      const next = new Int32Array(Math.ceil(1.25 * this.table.size));
      next.set(this.#next);
      this.#next = next;
    }
    this.#next[row] = target.firstRow + 2;
    target.firstRow = row;
    this.#linkedRows++;
  }

  /** Checks whether a row has samples, and is recent enough for every takeover to know it. */
  isMember(target: EmittedTarget, row: number): boolean {
    return row >= 0 && this.table.seenMs(row) > target.seenMs - MEMBER_MS;
  }

  /** Returns the rows of a target's series, in no particular order. */
  rowsOf(target: EmittedTarget): number[] {
    const rows: number[] = [];
    for (let row = target.firstRow; row >= 0; row = (this.#next[row] ?? 0) - 2) {
      if (this.isMember(target, row)) rows.push(row);
    }
    return rows;
  }

  shapeOf(target: EmittedTarget): Shape {
    if (target.shape !== undefined) return target.shape;
    const { table } = this;
    let count = 0;
    let running = 0;
    for (let row = target.firstRow; row >= 0; row = (this.#next[row] ?? 0) - 2) {
      if (!this.isMember(target, row)) continue;
      const intervalMs = table.intervalMs(row);
      if (intervalMs > 0) INTERVALS[count++] = intervalMs;
      if (!table.hasEnded(row)) running++;
    }
    return (target.shape = { intervalMs: medianOf(INTERVALS, count), running });
  }

  /** Returns the oldest timestamp that shows the interval of some series of the targets seen since a time. */
  historyMs(seenSinceMs: number): number {
    let oldestMs = Infinity;
    for (const target of this.all.values()) {
      if (target.seenMs < seenSinceMs) continue;
      for (let row = target.firstRow; row >= 0; row = (this.#next[row] ?? 0) - 2) {
        if (this.isMember(target, row)) oldestMs = Math.min(oldestMs, this.table.oldestMs(row));
      }
    }
    return oldestMs;
  }

  /** Removes the series that were last seen before a time, and the targets without any. Returns the number of series. */
  prune(beforeMs: number): number {
    const { table } = this;
    const owners = new Array<EmittedTarget | undefined>(table.size);
    for (const target of this.all.values()) {
      for (let row = target.firstRow; row >= 0; row = (this.#next[row] ?? 0) - 2) owners[row] = target;
      target.firstRow = -1;
    }
    const kept = Array.from(owners).filter((_, row) => table.isSeenSince(row, beforeMs));
    const removed = table.prune(beforeMs);
    this.#next = new Int32Array(0);
    this.#linkedRows = 0;
    for (const [row, target] of kept.entries()) if (target !== undefined) this.link(target, row);
    for (const [key, { firstRow }] of this.all) if (firstRow < 0) this.all.delete(key);
    return removed;
  }
}

/** Returns the lower median of the first `count` intervals, or NaN. */
export function medianOf(intervals: readonly number[], count = intervals.length): number {
  let shortest = Infinity;
  let longest = 0;
  for (let at = 0; at < count; at++) {
    shortest = Math.min(shortest, intervals[at] ?? NaN);
    longest = Math.max(longest, intervals[at] ?? NaN);
  }
  if (count > 0 && longest <= SAME_INTERVAL * shortest) return shortest;
  return Float64Array.from(intervals.slice(0, count)).sort()[(count - 1) >> 1] ?? NaN;
}
