import { comparePositions, type DecisionPosition, type IdColumn, type IndexRow } from './index-row.ts';

/** A row has two 8-byte and five 4-byte numbers, plus a quarter of spare capacity. */
export const ROW_BYTES = 48;

const MIN_ROWS = 1024;
const GROWTH = 1.25;
/** Time and offset. */
const WIDE = 2;
/** The partition, and then the IDs. */
const NARROW = 5;
export const ID_COLUMNS: Readonly<Record<IdColumn, number>> = { outcome: 1, instance: 2, subject: 3, alerts: 4 };

/**
 * Rows sorted by position and stored in typed arrays, which are fast to scan and cost the garbage collector nothing.
 * Live rows are numbered from `begin` up to but excluding `end`.
 */
export class IndexColumns {
  begin = 0;
  end = 0;
  #wide = new Float64Array(WIDE * MIN_ROWS);
  #narrow = new Int32Array(NARROW * MIN_ROWS);

  get size(): number {
    return this.end - this.begin;
  }

  timeMs(at: number): number {
    return this.#wide[WIDE * at] ?? 0;
  }

  /** Returns the ID in one of the columns that `ID_COLUMNS` numbers. */
  id(at: number, column: number): number {
    return this.#narrow[NARROW * at + column] ?? 0;
  }

  position(at: number): DecisionPosition {
    const offset = this.#wide[WIDE * at + 1] ?? 0;
    return { timeMs: this.timeMs(at), partition: this.#narrow[NARROW * at] ?? 0, offset };
  }

  row(at: number): IndexRow {
    return {
      ...this.position(at),
      outcome: this.id(at, ID_COLUMNS.outcome),
      instance: this.id(at, ID_COLUMNS.instance),
      subject: this.id(at, ID_COLUMNS.subject),
      alerts: this.id(at, ID_COLUMNS.alerts),
    };
  }

  /** Finds the first row at or after a position. */
  firstFrom(position: DecisionPosition): number {
    let low = this.begin;
    let high = this.end;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (comparePositions(this.position(middle), position) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Merges in rows that are already sorted. */
  merge(rows: readonly IndexRow[]): void {
    this.#reserve(rows.length);
    let from = this.end - 1;
    this.end += rows.length;
    let to = this.end - 1;
    // Merge from the end, so that no row is overwritten before it has moved.
    for (const row of rows.toReversed()) {
      for (; from >= this.begin && comparePositions(this.position(from), row) > 0; from--) this.#copy(from, to--);
      this.#set(to--, row);
    }
  }

  #set(at: number, { timeMs, offset, partition, outcome, instance, subject, alerts }: IndexRow): void {
    this.#wide.set([timeMs, offset], WIDE * at);
    this.#narrow.set([partition, outcome, instance, subject, alerts], NARROW * at);
  }

  #copy(from: number, to: number): void {
    this.#wide.copyWithin(WIDE * to, WIDE * from, WIDE * (from + 1));
    this.#narrow.copyWithin(NARROW * to, NARROW * from, NARROW * (from + 1));
  }

  /** Makes room at the end, reusing the space of evicted rows if that is enough. */
  #reserve(more: number): void {
    const capacity = this.#wide.length / WIDE;
    if (this.end + more <= capacity) return;
    const needed = Math.ceil((this.size + more) * GROWTH);
    const wide = this.#wide.subarray(WIDE * this.begin, WIDE * this.end);
    const narrow = this.#narrow.subarray(NARROW * this.begin, NARROW * this.end);
    if (needed > capacity) {
      this.#wide = new Float64Array(WIDE * needed);
      this.#narrow = new Int32Array(NARROW * needed);
    }
    this.#wide.set(wide);
    this.#narrow.set(narrow);
    this.end -= this.begin;
    this.begin = 0;
  }
}
