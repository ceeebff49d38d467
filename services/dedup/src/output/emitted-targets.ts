import { LONGEST_INTERVAL_MS, type SeriesTable } from '@tandem/prometheus/series';
import { isUpKey, upKeyOf, type TargetRuns } from '@tandem/remote-write';

import type { BodySamples } from './body-samples.ts';

/** A series counts as live for three intervals and this long, so that a failover still finds its history. */
const LIVE_MS = 120_000;

interface EmittedTarget {
  firstRow: number;
}

/** Groups the rows of one series table by target. Like the table, it is rebuilt from `deduped`. */
export class EmittedTargets {
  readonly table: SeriesTable;
  readonly all = new Map<number, EmittedTarget>();
  /** Those that hold `up` series. */
  readonly ups = new Map<number, EmittedTarget>();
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
    const isRunning = (key: number): boolean => this.rowsOf(key).some((row) => !this.table.hasEnded(row));
    const deciding = (key: number): number => (this.ups.has(upKeyOf(key)) ? upKeyOf(key) : key);
    return this.ups.size > 0 && ![...this.all.keys()].some((key) => isRunning(deciding(key)));
  }

  #open(key: number): EmittedTarget {
    let target = this.all.get(key);
    if (target === undefined) {
      this.all.set(key, (target = { firstRow: -1 }));
      if (isUpKey(key)) this.ups.set(key, target);
    }
    return target;
  }

  /** Adds the new series of a body to their targets, after the table has recorded it. */
  noteBody(samples: BodySamples, { keys, counts }: TargetRuns): void {
    let position = 0;
    for (let run = 0; run < keys.length && this.table.size > this.#linkedRows; run++) {
      const target = this.#open(keys[run] ?? 0);
      for (const end = position + (counts[run] ?? 0); position < end; position++) {
        this.#link(target, this.table.find(samples.high(position), samples.low(position)));
      }
    }
  }

  /** Adds a row to its target, unless it is there. */
  #link(target: EmittedTarget, row: number): void {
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

  /** Returns the rows of a target's series, in no particular order. */
  rowsOf(key: number): readonly number[] {
    const rows: number[] = [];
    for (let row = this.all.get(key)?.firstRow ?? -1; row >= 0; row = this.rowAfter(row)) rows.push(row);
    return rows;
  }

  /** Returns the timestamp from which the output shows the interval of every live series, or `Infinity`. */
  historyMs(nowMs: number): number {
    const { table } = this;
    let oldestMs = Infinity;
    for (let row = 0; row < table.size; row++) {
      if (table.lastMs(row) === -Infinity || (row > 0 && table.isAlike(row, row - 1))) continue;
      const livesMs = 3 * table.intervalMs(row) + LIVE_MS || LONGEST_INTERVAL_MS;
      if (table.seenMs(row) + livesMs >= nowMs) oldestMs = Math.min(oldestMs, table.oldestMs(row));
    }
    return oldestMs;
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
    }
    const kept = Array.from(owners).filter((_, row) => table.isSeenSince(row, beforeMs));
    const removed = table.prune(beforeMs);
    this.#next = new Int32Array(0);
    this.#linkedRows = 0;
    for (const [row, target] of kept.entries()) if (target !== undefined) this.#link(target, row);
    for (const [key, { firstRow }] of this.all) {
      if (firstRow >= 0) continue;
      this.all.delete(key);
      this.ups.delete(key);
    }
    return removed;
  }
}
