const MAX_THREADS = 256;
/** A row has its thread's id plus one, or 0 if it is free, and two sizes in KiB. */
const COLUMNS = { owner: 0, total: 1, largest: 2 };
const WIDTH = 3;
const KIB = 1024;

/** What each thread holds, in memory that they all share. A busy thread thus never keeps another from deciding. */
export class MemoryLedger {
  readonly buffer: SharedArrayBuffer;
  readonly #halvings: Int32Array;
  readonly #cells: Int32Array;
  readonly #row: number;

  constructor(buffer = new SharedArrayBuffer((1 + MAX_THREADS * WIDTH) * Int32Array.BYTES_PER_ELEMENT), threadId = 0) {
    this.buffer = buffer;
    this.#halvings = new Int32Array(buffer, 0, 1);
    this.#cells = new Int32Array(buffer, Int32Array.BYTES_PER_ELEMENT);
    let row = 0;
    while (Atomics.compareExchange(this.#cells, row + COLUMNS.owner, 0, threadId + 1) !== 0) row += WIDTH;
    this.#row = row;
  }

  get halvings(): number {
    return Atomics.load(this.#halvings, 0);
  }

  set halvings(count: number) {
    Atomics.store(this.#halvings, 0, count);
  }

  write(bytes: number, largestBytes: number): void {
    Atomics.store(this.#cells, this.#row + COLUMNS.total, Math.ceil(bytes / KIB));
    Atomics.store(this.#cells, this.#row + COLUMNS.largest, Math.ceil(largestBytes / KIB));
  }

  totalBytes(): number {
    let total = 0;
    for (let row = 0; row < this.#cells.length; row += WIDTH) total += this.#cells[row + COLUMNS.total] ?? 0;
    return total * KIB;
  }

  threads(): number {
    let count = 0;
    for (let row = 0; row < this.#cells.length; row += WIDTH) if (this.#cells[row + COLUMNS.owner] !== 0) count++;
    return count;
  }

  /** Whether no thread has a consumer above this size. */
  isLargest(bytes: number): boolean {
    for (let row = 0; row < this.#cells.length; row += WIDTH)
      if ((this.#cells[row + COLUMNS.largest] ?? 0) > Math.ceil(bytes / KIB)) return false;
    return true;
  }

  /** Frees the row of a thread that has ended. */
  release(threadId: number): void {
    for (let row = 0; row < this.#cells.length; row += WIDTH) {
      if (Atomics.load(this.#cells, row + COLUMNS.owner) !== threadId + 1) continue;
      for (const column of [COLUMNS.total, COLUMNS.largest, COLUMNS.owner]) Atomics.store(this.#cells, row + column, 0);
    }
  }
}
