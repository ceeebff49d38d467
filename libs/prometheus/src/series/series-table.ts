import type { SampleList } from './sample-list.ts';

/**
 * Classifies a sample within its series. It is `newer` than all accepted samples, a `repeat` of one (or too old to
 * check), or else `out-of-order`.
 */
export type SampleOrder = 'newer' | 'out-of-order' | 'repeat';

export interface SeriesTableOptions {
  /** The number of series that fit before the table grows. The default is 1,000. */
  readonly capacity?: number;
}

/** Samples are looked up in blocks that fit the L1 cache. */
const BLOCK = 64;
/** If a block has more prediction misses than this, the next block is prefetched. */
const PREFETCH_THRESHOLD = BLOCK / 4;
const MIN_SERIES = 4;
const MIN_SLOTS = 8;
const MAX_LOAD = 0.7;
/** The growth factor trades copying against unused memory. */
const GROWTH = 1.25;
const WORDS = 8;
const DOUBLES = WORDS / 2;
const PADDING = 16;
/** These words hold the gaps in ms between a series' recent samples, newest first. 0 means unknown. */
const FIRST_DISTANCE = 4;
const LAST_DISTANCE = 6;
/**
 * This word holds the newest sample's epoch shifted left by one. Bit 0 marks an epoch boundary at the oldest sample.
 */
const EPOCH_WORD = 7;
/** Gaps longer than this (49 days) are not stored. */
const MAX_DISTANCE_MS = 0xffffffff;

/** Returns the smallest power of two that keeps the index within its load factor. */
function slotsFor(series: number): number {
  let slots = MIN_SLOTS;
  while (slots * MAX_LOAD < series) slots *= 2;
  return slots;
}

/**
 * Maps a series fingerprint to the timestamps of its four newest accepted samples, which distinguishes repeats from
 * out-of-order samples. Each series is a 32-byte row in one flat buffer, in first-seen order. With the hash index,
 * that makes 38 to 52 bytes per series.
 *
 * Senders repeat their series in the same order, so the next row is usually the right one. Trying it first avoids the
 * index, which causes cache misses in a large table.
 *
 * Fingerprint halves may be signed or unsigned, and times are Unix ms. Growing copies the whole table at once, so pass
 * a capacity if the table will be large.
 */
export class SeriesTable {
  /** Words 0 and 1 of a row are the fingerprint. The double after them is the newest timestamp. */
  #words: Int32Array;
  #times: Float64Array;
  /** An open-addressing index of 1-based row numbers. 0 marks a free slot. */
  #slots: Int32Array;
  #size = 0;
  /** The predicted next row, and the number of wrong predictions. */
  #next = 0;
  #misses = 0;
  #epoch = 0;
  /** Stores the result of prefetching so that the compiler cannot remove the reads. */
  readonly #prefetchSink = new Int32Array(1);

  constructor(options: SeriesTableOptions = {}) {
    const capacity = Math.max(MIN_SERIES, options.capacity ?? 1000);
    [this.#words, this.#times] = allocateRows(capacity);
    this.#slots = new Int32Array(slotsFor(capacity));
  }

  get size(): number {
    return this.#size;
  }

  get memoryBytes(): number {
    return this.#words.byteLength + this.#slots.byteLength;
  }

  /** Returns the newest timestamp of a series, or `undefined` for an unknown series. */
  get(high: number, low: number): number | undefined {
    const row = this.#find(high | 0, low | 0);
    return row < 0 ? undefined : this.#times[row * DOUBLES + 1];
  }

  /**
   * Sets the epoch of the samples that follow (0 for a sender outside an HA pair). A series' last sample from another
   * epoch forms a boundary, and samples before it count as repeats rather than out of order.
   */
  setEpoch(epoch: number): void {
    this.#epoch = epoch & 0x7fffffff;
  }

  /**
   * Classifies a sample, and records it only if it is `newer`. The first sample of a series is `newer`.
   *
   * @throws RangeError if there is no memory to grow the table, which then stays unchanged
   */
  classify(high: number, low: number, timestampMs: number): SampleOrder {
    const row = this.#find(high | 0, low | 0);
    if (row < 0) {
      this.#insert(high | 0, low | 0, timestampMs);
      return 'newer';
    }
    const distanceMs = timestampMs - (this.#times[row * DOUBLES + 1] ?? 0);
    if (distanceMs > 0) {
      this.#advance(row, timestampMs, distanceMs);
      return 'newer';
    }
    return this.#isRepeat(row, -distanceMs) ? 'repeat' : 'out-of-order';
  }

  /**
   * Classifies a batch in order. If series arrive in an unexpected order, cache misses dominate, so rows are
   * prefetched a block at a time.
   *
   * @param onOther receives the index of each sample that is not `newer`, and may modify the table
   * @throws RangeError like {@link classify}
   */
  classifyAll(samples: SampleList, onOther: (index: number, order: Exclude<SampleOrder, 'newer'>) => void): void {
    const { words, doubles, from, length } = samples;
    for (let block = 0; block < length; block += BLOCK) {
      const stop = Math.min(length, block + BLOCK);
      if (this.#misses > PREFETCH_THRESHOLD) this.#prefetch(samples, block, stop);
      this.#misses = 0;
      for (let i = block; i < stop; i++) {
        if (this.#misses <= 1) i = this.#advancePredicted(samples, i, stop);
        if (i === stop) break;
        const at = (from + i) * 4;
        const order = this.classify(words[at] ?? 0, words[at + 1] ?? 0, doubles[(from + i) * 2 + 1] ?? 0);
        if (order !== 'newer') onOther(i, order);
      }
    }
  }

  /** Records a batch of accepted samples in order, like {@link record}. */
  recordAll(samples: SampleList): void {
    const { words, doubles, from } = samples;
    this.classifyAll(samples, (index, order) => {
      const at = (from + index) * 4;
      if (order === 'out-of-order') this.record(words[at] ?? 0, words[at + 1] ?? 0, doubles[at / 2 + 1] ?? 0);
    });
  }

  /** Like {@link classifyAll}, for callers that do not need the classification. */
  advanceAll(samples: SampleList, onOther: (index: number) => void): void {
    this.classifyAll(samples, onOther);
  }

  /** Like {@link classify}, but only returns whether the sample is `newer`. */
  advance(high: number, low: number, timestampMs: number): boolean {
    return this.classify(high, low, timestampMs) === 'newer';
  }

  /** Records an accepted sample, even if it is out of order. */
  record(high: number, low: number, timestampMs: number): void {
    if (this.classify(high, low, timestampMs) !== 'out-of-order') return;
    const row = this.#find(high | 0, low | 0);
    this.#insertOutOfOrder(row, (this.#times[row * DOUBLES + 1] ?? 0) - timestampMs);
  }

  /**
   * Checks whether a sample of the current epoch predates all four stored timestamps, so that a repeat is
   * undetectable.
   */
  isTooOldToTell(high: number, low: number, timestampMs: number): boolean {
    const row = this.#find(high | 0, low | 0);
    const from = row * WORDS;
    if (row < 0 || (this.#words[from + EPOCH_WORD] ?? 0) >>> 1 !== this.#epoch) return false;
    let oldestMs = this.#times[row * DOUBLES + 1] ?? 0;
    for (let at = from + FIRST_DISTANCE; at <= from + LAST_DISTANCE; at++) oldestMs -= (this.#words[at] ?? 0) >>> 0;
    return this.#words[from + LAST_DISTANCE] !== 0 && timestampMs < oldestMs;
  }

  /** Removes the series whose newest sample is older than `beforeMs`, frees their memory and returns their number. */
  prune(beforeMs: number): number {
    let retained = 0;
    this.forEach((_high, _low, timestampMs) => {
      if (timestampMs >= beforeMs) retained++;
    });
    const removed = this.#size - retained;
    if (removed > 0) this.#rebuild(retained, beforeMs);
    return removed;
  }

  /** Visits every series with its newest timestamp, in no particular order. The visitor must not modify the table. */
  forEach(visit: (high: number, low: number, timestampMs: number) => void): void {
    for (let row = 0; row < this.#size; row++) {
      const at = row * WORDS;
      visit(this.#words[at] ?? 0, this.#words[at + 1] ?? 0, this.#times[row * DOUBLES + 1] ?? 0);
    }
  }

  /**
   * Returns the last three gaps between samples (ms, newest first) for an arbitrary selection of series that have
   * three.
   *
   * @param limit the maximum number of series. At most 16 times as many slots are scanned.
   */
  distances(limit: number): readonly (readonly [number, number, number])[] {
    const words = this.#words;
    const result: (readonly [number, number, number])[] = [];
    for (const number of this.#slots.subarray(0, 16 * limit)) {
      if (number === 0) continue;
      if (result.length === limit) break;
      const at = (number - 1) * WORDS + FIRST_DISTANCE;
      const oldest = (words[at + 2] ?? 0) >>> 0;
      if (oldest !== 0) result.push([(words[at] ?? 0) >>> 0, (words[at + 1] ?? 0) >>> 0, oldest]);
    }
    return result;
  }

  clear(): void {
    this.#rebuild(0, Infinity);
  }

  /**
   * Prometheus sends series in the same order in every scrape, so the next sample usually belongs to the next row. This
   * loop records such samples without a lookup, if they are newer than the row and from the same epoch. Returns the
   * index of the first sample that it leaves to {@link classify}, or `stop`.
   */
  #advancePredicted({ words, doubles, from }: SampleList, start: number, stop: number): number {
    const rows = this.#words;
    const times = this.#times;
    const epoch = this.#epoch;
    const end = Math.min(stop, start + this.#size - this.#next);
    let row = this.#next;
    let i = start;
    for (; i < end; i++, row++) {
      const at = row * WORDS;
      if (rows[at] !== words[(from + i) * 4] || rows[at + 1] !== words[(from + i) * 4 + 1]) break;
      const timestampMs = doubles[(from + i) * 2 + 1] ?? 0;
      const distanceMs = timestampMs - (times[row * DOUBLES + 1] ?? 0);
      if (!(distanceMs > 0 && distanceMs <= MAX_DISTANCE_MS) || (rows[at + EPOCH_WORD] ?? 0) >>> 1 !== epoch) break;
      times[row * DOUBLES + 1] = timestampMs;
      rows[at + 6] = rows[at + 5] ?? 0;
      rows[at + 5] = rows[at + 4] ?? 0;
      rows[at + 4] = distanceMs;
    }
    this.#next = row;
    return i;
  }

  /** Touches the index slots and rows of a block to load them into the cache. */
  #prefetch({ words, from }: SampleList, block: number, stop: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let seen = 0;
    for (let i = block; i < stop; i++) {
      const at = (from + i) * 4;
      const number = slots[firstSlot(words[at] ?? 0, words[at + 1] ?? 0) & mask] ?? 0;
      if (number !== 0) seen ^= this.#words[(number - 1) * WORDS] ?? 0;
    }
    this.#prefetchSink[0] = seen;
  }

  /** Stores a new newest timestamp and shifts the gaps. */
  #advance(row: number, timestampMs: number, distanceMs: number): void {
    const words = this.#words;
    const at = row * WORDS;
    this.#times[row * DOUBLES + 1] = timestampMs;
    const isNear = distanceMs <= MAX_DISTANCE_MS;
    const isSame = (words[at + EPOCH_WORD] ?? 0) >>> 1 === this.#epoch;
    if (isNear && isSame) {
      words[at + 6] = words[at + 5] ?? 0;
      words[at + 5] = words[at + 4] ?? 0;
      words[at + 4] = distanceMs;
      return;
    }
    words[at + 4] = isNear ? distanceMs : 0;
    words[at + 5] = 0;
    words[at + 6] = 0;
    words[at + EPOCH_WORD] = (this.#epoch << 1) | (isNear ? 1 : 0);
  }

  /** Checks whether a sample `behindMs` older than the newest was already accepted or is too old to check. */
  #isRepeat(row: number, behindMs: number): boolean {
    const words = this.#words;
    const from = row * WORDS;
    const mark = words[from + EPOCH_WORD] ?? 0;
    if (mark >>> 1 !== this.#epoch) return true;
    let remainingMs = behindMs;
    for (let at = from + FIRST_DISTANCE; at <= from + LAST_DISTANCE; at++) {
      const distanceMs = (words[at] ?? 0) >>> 0;
      if (remainingMs === 0) return true;
      if (distanceMs === 0) return (mark & 1) === 1 || remainingMs > MAX_DISTANCE_MS;
      if (remainingMs < distanceMs) return false;
      remainingMs -= distanceMs;
    }
    return true;
  }

  /** Inserts a timestamp among the newest four and drops the oldest. */
  #insertOutOfOrder(row: number, behindMs: number): void {
    const words = this.#words;
    const from = row * WORDS;
    let at = from + FIRST_DISTANCE;
    let remainingMs = behindMs;
    for (let distanceMs = (words[at] ?? 0) >>> 0; distanceMs !== 0 && remainingMs > distanceMs; at++) {
      remainingMs -= distanceMs;
      distanceMs = (words[at + 1] ?? 0) >>> 0;
    }
    const restMs = (words[at] ?? 0) >>> 0;
    if (at === from + FIRST_DISTANCE) words[at + 2] = words[at + 1] ?? 0;
    if (at < from + LAST_DISTANCE) words[at + 1] = restMs === 0 ? 0 : restMs - remainingMs;
    words[at] = remainingMs;
  }

  /** Returns the row of a series, or -1. */
  #find(high: number, low: number): number {
    const words = this.#words;
    const next = this.#next;
    if (next < this.#size && words[next * WORDS] === high && words[next * WORDS + 1] === low) {
      this.#next = next + 1;
      return next;
    }
    this.#misses++;
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = firstSlot(high, low) & mask; ; slot = (slot + 1) & mask) {
      const number = slots[slot] ?? 0;
      if (number === 0) return -1;
      const at = (number - 1) * WORDS;
      if (words[at] !== high || words[at + 1] !== low) continue;
      this.#next = number;
      return number - 1;
    }
  }

  #insert(high: number, low: number, timestampMs: number): void {
    const row = this.#size;
    if (row >= this.#slots.length * MAX_LOAD) this.#slots = this.#buildIndex(this.#slots.length * 2);
    if ((row + 1) * WORDS > this.#words.length) this.#grow();
    const at = row * WORDS;
    this.#words[at] = high;
    this.#words[at + 1] = low;
    this.#words[at + EPOCH_WORD] = this.#epoch << 1;
    this.#times[row * DOUBLES + 1] = timestampMs;
    this.#size++;
    insertSlot(this.#slots, high, low, this.#size);
  }

  #grow(): void {
    const [words, times] = allocateRows(Math.ceil(this.#size * GROWTH) + MIN_SERIES);
    words.set(this.#words);
    [this.#words, this.#times] = [words, times];
  }

  #buildIndex(length: number): Int32Array {
    const slots = new Int32Array(length);
    for (let row = 0; row < this.#size; row++) {
      insertSlot(slots, this.#words[row * WORDS] ?? 0, this.#words[row * WORDS + 1] ?? 0, row + 1);
    }
    return slots;
  }

  /** Rebuilds the table with the `count` series that have a sample at or after `sinceMs`. */
  #rebuild(count: number, sinceMs: number): void {
    const [words, times] = allocateRows(Math.max(MIN_SERIES, count));
    let retained = 0;
    for (let row = 0; row < this.#size; row++) {
      if ((this.#times[row * DOUBLES + 1] ?? 0) < sinceMs) continue;
      words.set(this.#words.subarray(row * WORDS, (row + 1) * WORDS), retained * WORDS);
      retained++;
    }
    [this.#words, this.#times] = [words, times];
    this.#size = retained;
    this.#next = 0;
    this.#slots = this.#buildIndex(slotsFor(retained));
  }
}

/** Puts a 1-based row number into the fingerprint's first free slot. */
function insertSlot(slots: Int32Array, high: number, low: number, number: number): void {
  const mask = slots.length - 1;
  let slot = firstSlot(high, low) & mask;
  while (slots[slot] !== 0) slot = (slot + 1) & mask;
  slots[slot] = number;
}

/**
 * Linux allocators start large buffers 16 bytes into a page. Another 16 bytes of padding keep rows from straddling two
 * cache lines, which would double the misses.
 */
function allocateRows(series: number): readonly [Int32Array, Float64Array] {
  const buffer = new ArrayBuffer(series * WORDS * 4 + PADDING);
  return [new Int32Array(buffer, PADDING), new Float64Array(buffer, PADDING)];
}

/** Returns the first slot to probe, before masking to the index size. */
function firstSlot(high: number, low: number): number {
  return low ^ (high >>> 7);
}
