import { FAR_AHEAD_MS, isFarAhead, type SeriesTable } from '@tandem/prometheus/series';
import { isUpKey, upKeyOf, type TargetRuns } from '@tandem/remote-write';

import { type AlikeRows, alikeRows } from './alike-rows.ts';
import type { BodySamples } from './body-samples.ts';
import type { SupplyingReplica } from './sources.ts';

/** Who sent some samples, and the time that it had reached by then, Unix ms. */
export interface Origin extends SupplyingReplica {
  readonly seenMs: number;
}

/** The series of a target in the output, with a summary that often spares a look at them. Times are Unix ms. */
export class EmittedTarget {
  /** The time of its newest sample, as `scrapeTimeMs` gives it. */
  lastMs = -Infinity;
  /** Whether any sample of that time is more than a stale marker. */
  hasData = false;
  /** The replica whose sample was emitted last, and the greatest time that a sender of its samples had reached. */
  source = '';
  seenMs = -Infinity;
  /** That time when a sample was last emitted after one of another replica. */
  changedMs = -Infinity;
  /** The merge need not look for overdue series until its clock shows this, and whether it found all of them overdue. */
  watchFromMs = -Infinity;
  isSilent = false;
  /** This grows whenever one of its series may have changed. */
  revision = 0;
  /** Only `EmittedTargets` uses the kinds, and changes the row. */
  kinds: AlikeRows | undefined;
  firstRow = -1;

  revise(): void {
    this.revision++;
    this.kinds = undefined;
  }

  note(timeMs: number, isData: boolean, { replica, seenMs }: Origin): void {
    this.revise();
    this.seenMs = Math.max(this.seenMs, seenMs);
    if (replica !== this.source && this.source !== '') this.changedMs = this.seenMs;
    this.source = replica;
    if (this.isSilent) this.watchFromMs = -Infinity;
    this.isSilent = false;
    if (timeMs < this.lastMs) return;
    this.hasData = isData || (timeMs === this.lastMs && this.hasData);
    this.lastMs = timeMs;
  }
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
  /** Those that hold `up` series. */
  readonly ups = new Map<number, EmittedTarget>();
  /** This is replaced whenever rows get other numbers. */
  numbering = Symbol('numbering');
  /** Each row's successor in its target, plus 2. 1 ends a target, and 0 is a row without one. */
  #next = new Int32Array(0);
  #linkedRows = 0;

  constructor(table: SeriesTable) {
    this.table = table;
  }

  get memoryBytes(): number {
    return this.#next.byteLength;
  }

  /** Whether stale markers have ended all of them. Series with their own timestamps get none, and end with their `up`. */
  get haveEnded(): boolean {
    const isRunning = (key: number): boolean => this.someRow(this.all.get(key), (row) => !this.table.hasEnded(row));
    const deciding = (key: number): number => (this.ups.has(upKeyOf(key)) ? upKeyOf(key) : key);
    return this.ups.size > 0 && ![...this.all.keys()].some((key) => isRunning(deciding(key)));
  }

  open(key: number): EmittedTarget {
    let target = this.all.get(key);
    if (target === undefined) {
      this.all.set(key, (target = new EmittedTarget()));
      if (isUpKey(key)) this.ups.set(key, target);
    }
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
      target.revise();
      let notedMs = NaN;
      for (const end = position + (counts[run] ?? 0); position < end; position++) {
        if (hasNewRows) this.link(target, this.table.find(samples.high(position), samples.low(position)));
        const timestampMs = samples.timestampMs(position);
        if (skipped < dropped.length && dropped[skipped] === position) skipped++;
        else if (timestampMs !== notedMs) {
          const isStale = samples.isStale(position);
          target.note(scrapeTimeMs(timestampMs, receivedAtMs), !isStale, origin);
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

  /** Returns the next row of the same target, or a negative number. Work on every series uses it to build no lists. */
  rowAfter(row: number): number {
    return (this.#next[row] ?? 0) - 2;
  }

  /** Returns those rows of a target's series that pass a test, in no particular order. */
  rowsOf(target: EmittedTarget | undefined, isWanted: (row: number) => boolean): number[] {
    const rows: number[] = [];
    for (let row = target?.firstRow ?? -1; row >= 0; row = this.rowAfter(row)) {
      if (isWanted(row)) rows.push(row);
    }
    return rows;
  }

  /** Returns one row for each kind of a target's series. It must not be called while a record is being filtered. */
  kindsOf(target: EmittedTarget | undefined): AlikeRows {
    if (target === undefined) return { rows: [], counts: [] };
    return (target.kinds ??= alikeRows(
      this.table,
      this.rowsOf(target, () => true),
    ));
  }

  someRow(target: EmittedTarget | undefined, isWanted: (row: number) => boolean): boolean {
    for (let row = target?.firstRow ?? -1; row >= 0; row = this.rowAfter(row)) if (isWanted(row)) return true;
    return false;
  }

  /** Removes the series that were last seen before a time, and the targets without any. Returns the number of series. */
  prune(beforeMs: number): number {
    const { table } = this;
    let firstOld = 0;
    while (firstOld < table.size && table.isSeenSince(firstOld, beforeMs)) firstOld++;
    if (firstOld === table.size) return 0;
    const owners = new Array<EmittedTarget | undefined>(table.size);
    for (const target of this.all.values()) {
      for (let row = target.firstRow; row >= 0; row = this.rowAfter(row)) owners[row] = target;
      target.firstRow = -1;
      target.revise();
    }
    const kept = Array.from(owners).filter((_, row) => table.isSeenSince(row, beforeMs));
    const removed = table.prune(beforeMs);
    this.numbering = Symbol('numbering');
    this.#next = new Int32Array(0);
    this.#linkedRows = 0;
    for (const [row, target] of kept.entries()) if (target !== undefined) this.link(target, row);
    for (const [key, { firstRow }] of this.all) {
      if (firstRow >= 0) continue;
      this.all.delete(key);
      this.ups.delete(key);
    }
    return removed;
  }
}
