/** Series there is room for to begin with; a power of two, like every size. */
const FIRST_CAPACITY = 4;
/** Words of an entry: the halves of the fingerprint, and the number. */
const WORDS = 3;
const EMPTY = -1;
const REMOVED = -0x8000_0000;

/**
 * Small numbers by the 64-bit fingerprints of series: 12 bytes a series in the order in which they came, and 8 to find them by.
 * Senders keep to an order: the series after the one asked for last is looked at first, and is mostly the right one.
 */
export class FingerprintMap {
  #capacity = FIRST_CAPACITY;
  #entries = new Int32Array(FIRST_CAPACITY * WORDS);
  /** Where in the entries a series is, by the lower half of its fingerprint, or in the next slot that is free. */
  #slots = new Int32Array(FIRST_CAPACITY * 2).fill(EMPTY);
  /** End of the entries, removed ones among them. */
  #end = 0;
  #size = 0;
  #found = 0;

  get size(): number {
    return this.#size;
  }

  /** The number of a series; `undefined` where it has none. The halves are signed integers. */
  get(high: number, low: number): number | undefined {
    const entries = this.#entries;
    let at = this.#found + WORDS;
    if (entries[at] !== high || entries[at + 1] !== low || at >= this.#end) {
      at = this.#slots[this.#slotOf(high, low)] ?? EMPTY;
      if (at === EMPTY) return undefined;
    }
    this.#found = at;
    const number = entries[at + 2];
    return number === REMOVED ? undefined : number;
  }

  /** Gives a series its number. */
  set(high: number, low: number, number: number): void {
    if (this.#end === this.#entries.length) this.#rebuild();
    const slot = this.#slotOf(high, low);
    let at = this.#slots[slot] ?? EMPTY;
    if (at === EMPTY) {
      at = this.#end;
      this.#end += WORDS;
      this.#slots[slot] = at;
      this.#entries[at] = high;
      this.#entries[at + 1] = low;
      this.#size++;
    } else if (this.#entries[at + 2] === REMOVED) this.#size++;
    this.#entries[at + 2] = number;
    this.#found = at;
  }

  /** Removes the series whose numbers are over. Asks for each once, in the order in which they came. */
  prune(isOver: (number: number) => boolean): void {
    const entries = this.#entries;
    for (let at = 0; at < this.#end; at += WORDS) {
      const number = entries[at + 2] ?? REMOVED;
      if (number === REMOVED || !isOver(number)) continue;
      entries[at + 2] = REMOVED;
      this.#size--;
    }
  }

  /** The slot that has a fingerprint, or the empty one where it would be. */
  #slotOf(high: number, low: number): number {
    const mask = this.#slots.length - 1;
    for (let slot = low & mask; ; slot = (slot + 1) & mask) {
      const at = this.#slots[slot] ?? EMPTY;
      if (at === EMPTY || (this.#entries[at] === high && this.#entries[at + 1] === low)) return slot;
    }
  }

  /** Twice the room where it is needed; as much, without the removed ones, where those take a good part of it. */
  #rebuild(): void {
    const before = this.#entries;
    if (this.#size * 4 > this.#capacity * 3) this.#capacity *= 2;
    this.#entries = new Int32Array(this.#capacity * WORDS);
    this.#slots = new Int32Array(this.#capacity * 2).fill(EMPTY);
    this.#end = 0;
    this.#size = 0;
    for (let at = 0; at < before.length; at += WORDS) {
      const number = before[at + 2] ?? REMOVED;
      if (number !== REMOVED) this.set(before[at] ?? 0, before[at + 1] ?? 0, number);
    }
  }
}
