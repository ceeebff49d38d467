import { type SampleList } from './sample-list.ts';

/**
 * What a sample is to its series: `newer` than all of it; a `repeat` of one that was let through, or too old to tell from
 * one; `out-of-order` where it is neither.
 */
export type SampleOrder = 'newer' | 'out-of-order' | 'repeat';

/** How a {@link SeriesTable} begins. */
export interface SeriesTableOptions {
  /** Series expected; the table is made so that it need not grow until then. Default 1 000. */
  readonly capacity?: number;
}

/** Samples whose series are looked for at once: so many of them stay in the cache that is nearest. */
const BLOCK = 64;
/** So many of a block that are not where they are expected, and the next one is looked at before it is judged. */
const MANY_ASTRAY = BLOCK / 4;
const MIN_SERIES = 4;
const MIN_SLOTS = 8;
const MAX_LOAD = 0.7;
/** By how much room for series grows: it is copied each time, and what is too much is memory for nothing. */
const GROWTH = 1.25;
const WORDS = 8;
const DOUBLES = WORDS / 2;
const PADDING = 16;
/** Words of a series: the distances from its newest sample to the one before, and so on, in ms; 0: none is known. */
const FIRST_DISTANCE = 4;
const LAST_DISTANCE = 6;
/** The epoch of the newest sample, shifted by one; and whether what is before the oldest one known is behind a boundary. */
const MARK = 7;
/** What lies further back than this from the sample behind it is not remembered, ms: 49 days. */
const MAX_DISTANCE_MS = 0xffffffff;

/** The smallest power of two of slots that holds so many series below the load limit. */
function slotsFor(series: number): number {
  let slots = MIN_SLOTS;
  while (slots * MAX_LOAD < series) slots *= 2;
  return slots;
}

/**
 * From the fingerprint of a series to the times of its four newest samples that were let through: what tells a repeat
 * from a sample that is out of order (SPEC of the elections, "Order"). No object per series: 32 bytes each in one flat
 * buffer, in the order in which they were first seen, and an index of them by fingerprint; 38 to 52 bytes a series in all.
 *
 * A sender goes through its series in the same order again and again. So a series is mostly the one behind the last one, and
 * found without the index, which in a large table is waiting for memory.
 *
 * A fingerprint is two 32-bit halves, signed or unsigned alike; times are Unix ms. Growing copies the table in one go,
 * so a table that is known to become large is better made large.
 */
export class SeriesTable {
  /** Of a series: words 0 and 1 are the fingerprint; the double behind them is the newest time. */
  #words: Int32Array;
  #times: Float64Array;
  /** Open addressing: in the slot of a fingerprint its place among the series, counted from 1; 0: free. */
  #slots: Int32Array;
  #size = 0;
  /** Where the next series is expected, and how many were not there. */
  #next = 0;
  #astray = 0;
  #epoch = 0;
  /** Nothing that anybody needs: what was seen by looking ahead, which else would not be done. */
  readonly #ahead = new Int32Array(1);

  constructor(options: SeriesTableOptions = {}) {
    const capacity = Math.max(MIN_SERIES, options.capacity ?? 1000);
    [this.#words, this.#times] = roomFor(capacity);
    this.#slots = new Int32Array(slotsFor(capacity));
  }

  /** Series known. */
  get size(): number {
    return this.#size;
  }

  /** Bytes held. */
  get memoryBytes(): number {
    return this.#words.byteLength + this.#slots.byteLength;
  }

  /** The time of the newest sample of a series, Unix ms; `undefined` for a series not known. */
  get(high: number, low: number): number | undefined {
    const place = this.#find(high | 0, low | 0);
    return place < 0 ? undefined : this.#times[place * DOUBLES + 1];
  }

  /**
   * What comes now is of this epoch (0: of no pair). Of each series, what other epochs have let through is behind a
   * boundary: nothing before it is taken for out of order.
   */
  begin(epoch: number): void {
    this.#epoch = epoch & 0x7fffffff;
  }

  /**
   * Says what a sample is to its series, and takes note of it when it is newer than all of its series before it (or the
   * first); otherwise nothing is changed.
   *
   * @throws RangeError when the machine has no memory for a larger table; nothing is changed then
   */
  judge(high: number, low: number, timestampMs: number): SampleOrder {
    const place = this.#find(high | 0, low | 0);
    if (place < 0) {
      this.#insert(high | 0, low | 0, timestampMs);
      return 'newer';
    }
    const distanceMs = timestampMs - (this.#times[place * DOUBLES + 1] ?? 0);
    if (distanceMs > 0) {
      this.#advance(place, timestampMs, distanceMs);
      return 'newer';
    }
    return this.#isRepeat(place, -distanceMs) ? 'repeat' : 'out-of-order';
  }

  /**
   * Judges samples one after the other. Where they come in another order than before, most of the time goes into waiting
   * for memory; what is looked at in one go is waited for together.
   *
   * @param onOther told of the samples that are not newer, by their place in the list; the table is theirs to change
   * @throws RangeError as {@link judge}
   */
  judgeAll(samples: SampleList, onOther: (index: number, order: Exclude<SampleOrder, 'newer'>) => void): void {
    const { words, doubles, from, length } = samples;
    for (let block = 0; block < length; block += BLOCK) {
      const stop = Math.min(length, block + BLOCK);
      if (this.#astray > MANY_ASTRAY) this.#lookAhead(samples, block, stop);
      this.#astray = 0;
      for (let i = block; i < stop; i++) {
        const at = (from + i) * 4;
        const order = this.judge(words[at] ?? 0, words[at + 1] ?? 0, doubles[(from + i) * 2 + 1] ?? 0);
        if (order !== 'newer') onOther(i, order);
      }
    }
  }

  /** Takes note of samples that are or were let through, as {@link note} does, in their order. */
  noteAll(samples: SampleList): void {
    const { words, doubles, from } = samples;
    this.judgeAll(samples, (index, order) => {
      const at = (from + index) * 4;
      if (order === 'out-of-order') this.note(words[at] ?? 0, words[at + 1] ?? 0, doubles[at / 2 + 1] ?? 0);
    });
  }

  /** As {@link judgeAll}: tells of the samples that are not newer than all of their series before them. */
  advanceAll(samples: SampleList, onOther: (index: number) => void): void {
    this.judgeAll(samples, onOther);
  }

  /** As {@link judge}: whether the sample is newer than all of its series before it. */
  advance(high: number, low: number, timestampMs: number): boolean {
    return this.judge(high, low, timestampMs) === 'newer';
  }

  /** Takes note of a sample that is or was let through, out of order or not. */
  note(high: number, low: number, timestampMs: number): void {
    if (this.judge(high, low, timestampMs) !== 'out-of-order') return;
    const place = this.#find(high | 0, low | 0);
    this.#slip(place, (this.#times[place * DOUBLES + 1] ?? 0) - timestampMs);
  }

  /** Whether a sample of the present epoch lies before all four that are remembered, so that the table cannot tell a repeat. */
  isTooOldToTell(high: number, low: number, timestampMs: number): boolean {
    const place = this.#find(high | 0, low | 0);
    const from = place * WORDS;
    if (place < 0 || (this.#words[from + MARK] ?? 0) >>> 1 !== this.#epoch) return false;
    let oldestMs = this.#times[place * DOUBLES + 1] ?? 0;
    for (let at = from + FIRST_DISTANCE; at <= from + LAST_DISTANCE; at++) oldestMs -= (this.#words[at] ?? 0) >>> 0;
    return this.#words[from + LAST_DISTANCE] !== 0 && timestampMs < oldestMs;
  }

  /** Forgets the series whose newest sample is older than `beforeMs`, gives the memory back, and says how many went. */
  prune(beforeMs: number): number {
    let kept = 0;
    this.forEach((_high, _low, timestampMs) => {
      if (timestampMs >= beforeMs) kept++;
    });
    const removed = this.#size - kept;
    if (removed > 0) this.#keep(kept, beforeMs);
    return removed;
  }

  /** Visits all series in no particular order, each with its newest time; the visitor must not change the table. */
  forEach(visit: (high: number, low: number, timestampMs: number) => void): void {
    for (let place = 0; place < this.#size; place++) {
      const at = place * WORDS;
      visit(this.#words[at] ?? 0, this.#words[at + 1] ?? 0, this.#times[place * DOUBLES + 1] ?? 0);
    }
  }

  /**
   * The three newest distances between samples of some series, ms, the newest first; of series for which so many are known,
   * here and there in the table.
   *
   * @param limit at most so many series, and at most sixteen times as many slots are looked at
   */
  distances(limit: number): readonly (readonly [number, number, number])[] {
    const words = this.#words;
    const found: (readonly [number, number, number])[] = [];
    for (const number of this.#slots.subarray(0, 16 * limit)) {
      if (number === 0) continue;
      if (found.length === limit) break;
      const at = (number - 1) * WORDS + FIRST_DISTANCE;
      const oldest = (words[at + 2] ?? 0) >>> 0;
      if (oldest !== 0) found.push([(words[at] ?? 0) >>> 0, (words[at + 1] ?? 0) >>> 0, oldest]);
    }
    return found;
  }

  /** Forgets everything. */
  clear(): void {
    this.#keep(0, Infinity);
  }

  /** Looks at where the series of samples should be by the index. */
  #lookAhead({ words, from }: SampleList, block: number, stop: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let seen = 0;
    for (let i = block; i < stop; i++) {
      const at = (from + i) * 4;
      const number = slots[firstSlot(words[at] ?? 0, words[at + 1] ?? 0) & mask] ?? 0;
      if (number !== 0) seen ^= this.#words[(number - 1) * WORDS] ?? 0;
    }
    this.#ahead[0] = seen;
  }

  /** The newest sample moves up, and the distances with it. */
  #advance(place: number, timestampMs: number, distanceMs: number): void {
    const words = this.#words;
    const at = place * WORDS;
    this.#times[place * DOUBLES + 1] = timestampMs;
    const isNear = distanceMs <= MAX_DISTANCE_MS;
    const isSame = (words[at + MARK] ?? 0) >>> 1 === this.#epoch;
    if (isNear && isSame) {
      words[at + 6] = words[at + 5] ?? 0;
      words[at + 5] = words[at + 4] ?? 0;
      words[at + 4] = distanceMs;
      return;
    }
    words[at + 4] = isNear ? distanceMs : 0;
    words[at + 5] = 0;
    words[at + 6] = 0;
    words[at + MARK] = (this.#epoch << 1) | (isNear ? 1 : 0);
  }

  /** Whether a sample so far behind the newest one was let through, or is too old to tell. */
  #isRepeat(place: number, behindMs: number): boolean {
    const words = this.#words;
    const from = place * WORDS;
    const mark = words[from + MARK] ?? 0;
    if (mark >>> 1 !== this.#epoch) return true;
    let leftMs = behindMs;
    for (let at = from + FIRST_DISTANCE; at <= from + LAST_DISTANCE; at++) {
      const distanceMs = (words[at] ?? 0) >>> 0;
      if (leftMs === 0) return true;
      if (distanceMs === 0) return (mark & 1) === 1 || leftMs > MAX_DISTANCE_MS;
      if (leftMs < distanceMs) return false;
      leftMs -= distanceMs;
    }
    return true;
  }

  /** A sample takes its place among the newest four; the oldest of five goes. */
  #slip(place: number, behindMs: number): void {
    const words = this.#words;
    const from = place * WORDS;
    let at = from + FIRST_DISTANCE;
    let leftMs = behindMs;
    for (let distanceMs = (words[at] ?? 0) >>> 0; distanceMs !== 0 && leftMs > distanceMs; at++) {
      leftMs -= distanceMs;
      distanceMs = (words[at + 1] ?? 0) >>> 0;
    }
    const restMs = (words[at] ?? 0) >>> 0;
    if (at === from + FIRST_DISTANCE) words[at + 2] = words[at + 1] ?? 0;
    if (at < from + LAST_DISTANCE) words[at + 1] = restMs === 0 ? 0 : restMs - leftMs;
    words[at] = leftMs;
  }

  /** The place of a series; -1: it is not known. */
  #find(high: number, low: number): number {
    const words = this.#words;
    const next = this.#next;
    if (next < this.#size && words[next * WORDS] === high && words[next * WORDS + 1] === low) {
      this.#next = next + 1;
      return next;
    }
    this.#astray++;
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
    const place = this.#size;
    if (place >= this.#slots.length * MAX_LOAD) this.#slots = this.#indexOf(this.#slots.length * 2);
    if ((place + 1) * WORDS > this.#words.length) this.#grow();
    const at = place * WORDS;
    this.#words[at] = high;
    this.#words[at + 1] = low;
    this.#words[at + MARK] = this.#epoch << 1;
    this.#times[place * DOUBLES + 1] = timestampMs;
    this.#size++;
    enter(this.#slots, high, low, this.#size);
  }

  #grow(): void {
    const [words, times] = roomFor(Math.ceil(this.#size * GROWTH) + MIN_SERIES);
    words.set(this.#words);
    [this.#words, this.#times] = [words, times];
  }

  /** An index of all series. */
  #indexOf(length: number): Int32Array {
    const slots = new Int32Array(length);
    for (let place = 0; place < this.#size; place++) {
      enter(slots, this.#words[place * WORDS] ?? 0, this.#words[place * WORDS + 1] ?? 0, place + 1);
    }
    return slots;
  }

  /** Keeps the series that have a sample since a time, which are so many. */
  #keep(count: number, sinceMs: number): void {
    const [words, times] = roomFor(Math.max(MIN_SERIES, count));
    let kept = 0;
    for (let place = 0; place < this.#size; place++) {
      if ((this.#times[place * DOUBLES + 1] ?? 0) < sinceMs) continue;
      words.set(this.#words.subarray(place * WORDS, (place + 1) * WORDS), kept * WORDS);
      kept++;
    }
    [this.#words, this.#times] = [words, times];
    this.#size = kept;
    this.#next = 0;
    this.#slots = this.#indexOf(slotsFor(kept));
  }
}

/** Enters the number of a series where its fingerprint is looked for. */
function enter(slots: Int32Array, high: number, low: number, number: number): void {
  const mask = slots.length - 1;
  let slot = firstSlot(high, low) & mask;
  while (slots[slot] !== 0) slot = (slot + 1) & mask;
  slots[slot] = number;
}

/**
 * Room for so many series. Large buffers begin 16 bytes into a page with the allocators of Linux: as far behind that no series
 * lies across two lines of a cache, which would be waited for one after the other.
 */
function roomFor(series: number): readonly [Int32Array, Float64Array] {
  const buffer = new ArrayBuffer(series * WORDS * 4 + PADDING);
  return [new Int32Array(buffer, PADDING), new Float64Array(buffer, PADDING)];
}

/** Where a fingerprint is looked for first, before it is cut to the size of a table. */
function firstSlot(high: number, low: number): number {
  return low ^ (high >>> 7);
}
