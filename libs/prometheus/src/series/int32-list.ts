const INITIAL = 128;
/** Lists share this buffer until their first push, since many stay empty. */
const EMPTY = new Int32Array(0);

/** A list of 32-bit integers that can be cleared and refilled without allocating. */
export class Int32List {
  length = 0;
  #items = EMPTY;

  /** The index must be below `length`. */
  at(index: number): number {
    return this.#items[index] ?? 0;
  }

  /** The index must be below `length`. */
  set(index: number, item: number): void {
    this.#items[index] = item;
  }

  push(item: number): void {
    if (this.length === this.#items.length) {
      const larger = new Int32Array(Math.max(INITIAL, this.length * 2));
      larger.set(this.#items);
      this.#items = larger;
    }
    this.#items[this.length++] = item;
  }

  clear(): void {
    this.length = 0;
  }
}
