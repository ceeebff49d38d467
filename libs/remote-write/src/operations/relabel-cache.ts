import type { LabelSource } from '../wire/request-builder.ts';

/**
 * What relabeling does to a series. A list has its new labels, where a number is an index into its non-empty old ones.
 * Most series therefore share their edit with many others.
 */
export type Edit = 'keep' | 'drop' | readonly LabelSource[];

/** A slot holds the two halves of a fingerprint, and an edit's number from 1 up. */
const STRIDE = 3;
const INITIAL_SLOTS = 16;
/** A table grows in one go, which would hold up the process if it had all series. */
const TABLE_BITS = 6;
/** The tables are at most half full, so this takes 48 MiB. */
const MAX_SERIES = 2_000_000;
const MAX_EDIT_BYTES = 64 * 1024 * 1024;
/**
 * Series come round in a cycle, so evicting the oldest would miss every time. A full cache instead keeps what it has,
 * and starts again after this many misses per entry, which clears out series that have ended.
 */
const MISSES_PER_ENTRY = 4;

/** Remembers edits by series fingerprint, in bounded memory. */
export class RelabelCache {
  readonly #maxSeries: number;
  readonly #numbers = new Map<string, number>();
  #edits: Edit[] = [];
  #lastNumber = 0;
  #tables: (Table | undefined)[] = [];
  #series = 0;
  #editBytes = 0;
  #misses = 0;

  constructor(maxSeries = MAX_SERIES) {
    this.#maxSeries = maxSeries;
  }

  get(high: number, low: number): Edit | undefined {
    const number = this.#tables[high >>> (32 - TABLE_BITS)]?.get(high, low) ?? 0;
    return number === 0 ? undefined : this.#edits[number - 1];
  }

  /** Adds a series that is not in the cache, if there is room. */
  add(high: number, low: number, edit: Edit): void {
    if (this.#series >= this.#maxSeries || this.#editBytes >= MAX_EDIT_BYTES) {
      if (++this.#misses < this.#series * MISSES_PER_ENTRY) return;
      this.#clear();
    }
    this.#series++;
    // Neighbouring series usually have the same edit.
    if (!isSame(edit, this.#edits[this.#lastNumber - 1])) this.#lastNumber = this.#numberOf(edit);
    (this.#tables[high >>> (32 - TABLE_BITS)] ??= new Table()).add(high, low, this.#lastNumber);
  }

  #numberOf(edit: Edit): number {
    const key = JSON.stringify(edit);
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    // This estimates the key, the edit and the map's entry together.
    this.#editBytes += 128 + key.length * 4;
    this.#numbers.set(key, this.#edits.push(edit));
    return this.#edits.length;
  }

  #clear(): void {
    this.#tables = [];
    this.#numbers.clear();
    this.#edits = [];
    this.#series = this.#editBytes = this.#misses = this.#lastNumber = 0;
  }
}

function isSame(a: Edit, b: Edit | undefined): boolean {
  if (typeof a !== 'object' || typeof b !== 'object') return a === b;
  const isSameAt = (x: LabelSource, index: number): boolean => {
    const y = b[index];
    return typeof x === 'object' && typeof y === 'object' ? x.name === y.name && x.value === y.value : x === y;
  };
  return a.length === b.length && a.every(isSameAt);
}

/** Maps fingerprints to numbers from 1 up. */
class Table {
  #slots = new Int32Array(INITIAL_SLOTS * STRIDE);
  #size = 0;

  /** Returns 0 for an unknown series. */
  get(high: number, low: number): number {
    return this.#slots[this.#find(high, low) + 2] ?? 0;
  }

  add(high: number, low: number, number: number): void {
    if (++this.#size * 2 * STRIDE > this.#slots.length) this.#grow();
    this.#put(high, low, number);
  }

  /** Returns the offset of the series' slot, or of the free one where it belongs. */
  #find(high: number, low: number): number {
    const slots = this.#slots;
    const mask = slots.length / STRIDE - 1;
    for (let slot = (high ^ low) & mask; ; slot = (slot + 1) & mask) {
      const at = slot * STRIDE;
      if (slots[at + 2] === 0 || (slots[at] === high && slots[at + 1] === low)) return at;
    }
  }

  #put(high: number, low: number, number: number): void {
    const at = this.#find(high, low);
    this.#slots[at] = high;
    this.#slots[at + 1] = low;
    this.#slots[at + 2] = number;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(old.length * 2);
    for (let at = 0; at < old.length; at += STRIDE) {
      const number = old[at + 2] ?? 0;
      if (number !== 0) this.#put(old[at] ?? 0, old[at + 1] ?? 0, number);
    }
  }
}
