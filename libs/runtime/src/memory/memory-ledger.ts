const MAX_THREADS = 256;
/** A row has its thread's id plus one, or 0 if it is free, and two sizes in KiB. */
const COLUMNS = { owner: 0, total: 1, largest: 2 };
const WIDTH = 3;
const KIB = 1024;
/** These cells come before the rows. */
const COMMON = { halvings: 0, isTight: 1 };
const COMMON_CELLS = 2;

/** What each thread holds, in memory that they all share. A busy thread thus never keeps another from deciding. */
export class MemoryLedger {
  readonly buffer: SharedArrayBuffer;
  readonly #common: Int32Array;
  readonly #cells: Int32Array;
  readonly #row: number;

  constructor(
    buffer = new SharedArrayBuffer((COMMON_CELLS + MAX_THREADS * WIDTH) * Int32Array.BYTES_PER_ELEMENT),
    threadId = 0,
  ) {
    this.buffer = buffer;
    this.#common = new Int32Array(buffer, 0, COMMON_CELLS);
    this.#cells = new Int32Array(buffer, COMMON_CELLS * Int32Array.BYTES_PER_ELEMENT);
    let row = 0;
    while (Atomics.compareExchange(this.#cells, row + COLUMNS.owner, 0, threadId + 1) !== 0) row += WIDTH;
    this.#row = row;
  }

  get halvings(): number {
    return Atomics.load(this.#common, COMMON.halvings);
  }

  set halvings(count: number) {
    Atomics.store(this.#common, COMMON.halvings, count);
  }

  get isTight(): boolean {
    return Atomics.load(this.#common, COMMON.isTight) === 1;
  }

  set isTight(isTight: boolean) {
    Atomics.store(this.#common, COMMON.isTight, Number(isTight));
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
