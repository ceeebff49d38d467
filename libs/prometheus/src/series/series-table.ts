import { LONGEST_INTERVAL_MS } from './sender-times.ts';
import { isStaleAt, type SampleList } from './sample-list.ts';
import { DOUBLES, SeriesRows, WORDS } from './series-rows.ts';
import { STALE_MARKER_HIGH } from './stale-marker.ts';

/**
 * Classifies a sample within its series. It is `newer` than all accepted samples, a `repeat` of one (or too old to
 * check), or else `out-of-order`.
 */
export type SampleOrder = 'newer' | 'out-of-order' | 'repeat';

export interface SeriesTableOptions {
  /** The number of series that fit before the table grows. The default is 1,000. */
  readonly capacity?: number;
}

/** Sources are numbered below this. */
export const MAX_SOURCES = 1 << 14;
/** Two samples that are closer than this are not two scrapes. */
export const SHORTEST_INTERVAL_MS = 50;
/** Two samples that are more than this many intervals apart have a hole between them. */
export const HOLE_INTERVALS = 1.5;

/** A distance that is shorter than the others by this factor is an outlier, not the interval. */
const MOST_MISSED = 8.5;
/** The distances between a scraper's timestamps differ by less than this share. */
const STEADY_SHARE = 0.04;

/** Samples are looked up in blocks that fit the L1 cache. */
const BLOCK = 64;
/** If a block has more prediction misses than this, the next block is prefetched. */
const PREFETCH_THRESHOLD = BLOCK / 4;

/** The double after the timestamp holds the newest value. */
const VALUE = 2;
/** These words hold the distances in ms between a series' four newest samples, newest first. 0 means unknown. */
const FIRST_DISTANCE = 6;
const LAST_DISTANCE = 8;
/** Longer distances (12 days) are not stored, which leaves two bits for flags. */
const MAX_DISTANCE_MS = 0x3fffffff;
/** One end of the distance is a stale marker or came out of order. */
const IRREGULAR = 1 << 30;
/** The two ends of the distance have different sources. */
const BOUNDARY = 1 << 31;
/** This word holds the source, whether the series has ended, and in its upper half the signed delay in seconds. */
const STATE = 9;
const SOURCE_MASK = MAX_SOURCES - 1;
const ENDED = MAX_SOURCES;
const MAX_DELAY_S = 0x7fff;

/** This buffer spares an allocation for each sample. */
const DISTANCES = new Int32Array(3);

/**
 * Remembers the timestamps of each series' four newest accepted samples, which tell repeats from out-of-order samples
 * and show the series' interval. Of the newest sample it also keeps the value, the source, and the source's own time.
 * Times are Unix ms.
 */
export class SeriesTable extends SeriesRows {
  #source = 0;
  #seenMs = NaN;
  /** The current batch is prefetched up to this index. */
  #blockEnd = 0;

  constructor({ capacity = 1000 }: SeriesTableOptions = {}) {
    super(capacity);
  }

  /**
   * Sets the source of the samples that follow. A change of a series' source forms a boundary, and samples before the
   * new source's first count as repeats rather than out of order.
   *
   * @param seenMs the time that the source has reached, if it is not simply each sample's timestamp
   */
  setSource(source: number, seenMs = NaN): void {
    this.#source = source & SOURCE_MASK;
    this.#seenMs = seenMs;
  }

  /** Returns the newest timestamp of a series, or `undefined` for a series without samples. */
  get(high: number, low: number): number | undefined {
    const row = this.find(high, low);
    return row < 0 || this.lastMs(row) === -Infinity ? undefined : this.lastMs(row);
  }

  /** Returns the newest value that is not a stale marker. */
  value(row: number): number {
    return this.doubles[row * DOUBLES + VALUE] ?? NaN;
  }

  source(row: number): number {
    return (this.words[row * WORDS + STATE] ?? 0) & SOURCE_MASK;
  }

  /** Checks whether the newest sample is a stale marker. */
  hasEnded(row: number): boolean {
    return ((this.words[row * WORDS + STATE] ?? 0) & ENDED) !== 0;
  }

  /** Returns the time that the source had reached at the newest sample. It is exact to a second, within nine hours. */
  seenMs(row: number): number {
    return this.lastMs(row) + 1000 * ((this.words[row * WORDS + STATE] ?? 0) >> 16);
  }

  /** Returns the oldest of a series' four newest timestamps, but none from before a pause of over 10.5 minutes. */
  oldestMs(row: number): number {
    let oldestMs = this.lastMs(row);
    for (let at = row * WORDS + FIRST_DISTANCE; at <= row * WORDS + LAST_DISTANCE; at++) {
      const word = this.words[at] ?? 0;
      if ((word & MAX_DISTANCE_MS) > LONGEST_INTERVAL_MS) break;
      oldestMs -= word & MAX_DISTANCE_MS;
    }
    return oldestMs;
  }

  /**
   * Returns the interval that the regular distances since the last break show, or NaN if there is none.
   *
   * @param sinceMs earlier samples do not count
   */
  intervalMs(row: number, sinceMs = -Infinity): number {
    const count = this.#readDistances(row, this.lastMs(row) - sinceMs);
    const shortestMs = DISTANCES[0] ?? NaN;
    if (count < 3) return count === 0 ? NaN : shortestMs;
    // The median ignores one late scrape and suits irregular timestamps. A multiple of the shortest is a missed scrape.
    const medianMs = DISTANCES[1] ?? NaN;
    const ratio = medianMs / shortestMs;
    const isMultiple = ratio > HOLE_INTERVALS && ratio < MOST_MISSED && Math.abs(ratio - Math.round(ratio)) < 0.1;
    return isMultiple ? shortestMs : medianMs;
  }

  /**
   * Counts the intervals between a series' newest samples, back to the last break in it. Returns 0 if those intervals
   * differ, which means that the series has no fixed scrape interval.
   *
   * @param sinceMs earlier samples do not count
   */
  steadySteps(row: number, sinceMs = -Infinity): number {
    const count = this.#readDistances(row, this.lastMs(row) - sinceMs);
    const shortestMs = DISTANCES[0] ?? NaN;
    return (DISTANCES[2] ?? NaN) - shortestMs <= SHORTEST_INTERVAL_MS + STEADY_SHARE * shortestMs ? count : 0;
  }

  /** Returns a series' four newest timestamps, newest first, but none from before a break. */
  timestampsOf(row: number): number[] {
    let timestampMs = this.lastMs(row);
    const timestamps = [timestampMs];
    for (let at = row * WORDS + FIRST_DISTANCE; at <= row * WORDS + LAST_DISTANCE; at++) {
      const distanceMs = (this.words[at] ?? 0) & MAX_DISTANCE_MS;
      if (distanceMs === 0 || distanceMs > LONGEST_INTERVAL_MS) break;
      timestamps.push((timestampMs -= distanceMs));
    }
    return timestamps;
  }

  /**
   * Returns the timestamp of the newest sample that came from another source than the sample before it. It looks at the
   * series' last three samples, and returns `-Infinity` if none of them did.
   */
  sourceChangedMs(row: number): number {
    let timestampMs = this.lastMs(row);
    for (let at = row * WORDS + FIRST_DISTANCE; at <= row * WORDS + LAST_DISTANCE; at++) {
      const word = this.words[at] ?? 0;
      if (word === 0 || (word & MAX_DISTANCE_MS) > LONGEST_INTERVAL_MS) break;
      if ((word & BOUNDARY) !== 0) return timestampMs;
      timestampMs -= word & MAX_DISTANCE_MS;
    }
    return -Infinity;
  }

  /** Checks whether two series differ in nothing but their fingerprints and their values. */
  isAlike(row: number, other: number): boolean {
    const { words } = this;
    for (let word = FIRST_DISTANCE; word <= STATE; word++) {
      if (words[row * WORDS + word] !== words[other * WORDS + word]) return false;
    }
    return this.lastMs(row) === this.lastMs(other);
  }

  /** Classifies a sample without recording it. The first sample of a series is `newer`. */
  orderOf(row: number, timestampMs: number): SampleOrder {
    const behindMs = this.lastMs(row) - timestampMs;
    if (behindMs < 0) return 'newer';
    return this.source(row) !== this.#source || this.#isRepeat(row, behindMs) ? 'repeat' : 'out-of-order';
  }

  /** Records an accepted sample, even if it is out of order. A repeat changes nothing. */
  record(row: number, timestampMs: number, value = 0, isStale = false): SampleOrder {
    const order = this.orderOf(row, timestampMs);
    if (order === 'newer') this.#append(row, timestampMs, value, isStale);
    if (order === 'out-of-order') this.#insertOutOfOrder(row, this.lastMs(row) - timestampMs);
    return order;
  }

  /** Records a batch of accepted samples in order. */
  recordAll(samples: SampleList): void {
    const { words, doubles, from, length, valuesFrom } = samples;
    for (
      let i = this.continueAll(samples, 0, length, false);
      i < length;
      i = this.continueAll(samples, i + 1, length, false)
    ) {
      const at = (from + i) * 4;
      const valueAt = valuesFrom + i;
      const isStale = isStaleAt(words, valueAt);
      this.record(this.rowOf(words[at] ?? 0, words[at + 1] ?? 0), doubles[at / 2 + 1] ?? 0, doubles[valueAt], isStale);
    }
  }

  /** Records a sample if it is newer than all others of its series, and returns whether it is. */
  advance(high: number, low: number, timestampMs: number): boolean {
    const row = this.rowOf(high, low);
    return timestampMs > this.lastMs(row) && this.record(row, timestampMs) === 'newer';
  }

  /** Like {@link advance} for a batch. `onOther` receives the index of each sample that is not newer. */
  advanceAll(samples: SampleList, onOther: (index: number) => void): void {
    const { words, doubles, from, length } = samples;
    for (
      let i = this.continueAll(samples, 0, length, false);
      i < length;
      i = this.continueAll(samples, i + 1, length, false)
    ) {
      const at = (from + i) * 4;
      if (!this.advance(words[at] ?? 0, words[at + 1] ?? 0, doubles[at / 2 + 1] ?? 0)) onOther(i);
    }
  }

  /**
   * Records the samples between two indexes for as long as each plainly continues its series: it is newer, has the same
   * source, and neither it nor the previous one is a stale marker. If series arrive in an unexpected order, cache misses
   * dominate, so rows are prefetched a block at a time.
   *
   * @param stopsAtHoles whether it also stops after a hole, or where the interval is unknown
   * @returns the index of the first sample that is left to the caller, or `end`
   */
  continueAll(samples: SampleList, start: number, end: number, stopsAtHoles: boolean): number {
    // A block of an earlier batch may reach beyond this range.
    if (start === 0 || this.#blockEnd > end) this.#blockEnd = 0;
    let i = start;
    while (i < end) {
      if (i >= this.#blockEnd) {
        this.#blockEnd = Math.min(end, i + BLOCK);
        if (this.misses > PREFETCH_THRESHOLD) this.prefetch(samples, i, this.#blockEnd);
        this.misses = 0;
      }
      if (this.misses <= 1) i = this.#continuePredicted(samples, i);
      if (i === this.#blockEnd) continue;
      if (!this.#continueOne(samples, i, stopsAtHoles)) break;
      i++;
    }
    return i;
  }

  /** Checks whether a timestamp is one of a series' four newest, whatever their sources. */
  remembers(row: number, timestampMs: number): boolean {
    let rememberedMs = this.lastMs(row);
    for (let at = row * WORDS + FIRST_DISTANCE; at <= row * WORDS + LAST_DISTANCE && rememberedMs > timestampMs; at++) {
      rememberedMs -= (this.words[at] ?? 0) & MAX_DISTANCE_MS;
    }
    return rememberedMs === timestampMs;
  }

  /** Removes the series that were last seen before a time, frees their memory and returns their number. */
  prune(beforeMs: number): number {
    return this.retain((row) => this.isSeenSince(row, beforeMs));
  }

  isSeenSince(row: number, sinceMs: number): boolean {
    return Math.max(this.lastMs(row), this.seenMs(row)) >= sinceMs;
  }

  /**
   * Returns the last three distances (ms, newest first) for an arbitrary selection of series that have three within
   * one source.
   *
   * @param limit the maximum number of series. At most 16 times as many slots are scanned.
   */
  distances(limit: number): readonly (readonly [number, number, number])[] {
    const result: (readonly [number, number, number])[] = [];
    for (const row of this.someRows(16 * limit)) {
      if (result.length === limit) break;
      const [a = 0, b = 0, c = 0] = this.words.subarray(row * WORDS + FIRST_DISTANCE, row * WORDS + STATE);
      if (a > 0 && b > 0 && c > 0) result.push([a & MAX_DISTANCE_MS, b & MAX_DISTANCE_MS, c & MAX_DISTANCE_MS]);
    }
    return result;
  }

  /**
   * Puts the two shortest regular distances since the last break into `DISTANCES`, and then the longest. Returns how
   * many there are.
   */
  #readDistances(row: number, withinMs: number): number {
    let count = 0;
    let spanMs = 0;
    let shortestMs = MAX_DISTANCE_MS;
    let secondMs = MAX_DISTANCE_MS;
    let longestMs = 0;
    for (let at = row * WORDS + FIRST_DISTANCE; at <= row * WORDS + LAST_DISTANCE; at++) {
      const word = this.words[at] ?? 0;
      spanMs += word & MAX_DISTANCE_MS;
      if (word === 0 || (word & MAX_DISTANCE_MS) > LONGEST_INTERVAL_MS || spanMs > withinMs) break;
      if ((word & (IRREGULAR | BOUNDARY)) !== 0 || word < SHORTEST_INTERVAL_MS) continue;
      count++;
      secondMs = Math.min(secondMs, Math.max(shortestMs, word));
      shortestMs = Math.min(shortestMs, word);
      longestMs = Math.max(longestMs, word);
    }
    DISTANCES[0] = shortestMs;
    DISTANCES[1] = secondMs;
    DISTANCES[2] = longestMs;
    return count;
  }

  #continueOne({ words, doubles, from, valuesFrom }: SampleList, i: number, stopsAtHoles: boolean): boolean {
    const row = this.find(words[(from + i) * 4] ?? 0, words[(from + i) * 4 + 1] ?? 0);
    if (row < 0 || this.source(row) !== this.#source || this.hasEnded(row)) return false;
    const timestampMs = doubles[(from + i) * 2 + 1] ?? 0;
    const distanceMs = timestampMs - this.lastMs(row);
    if (!(distanceMs > 0 && distanceMs <= MAX_DISTANCE_MS) || isStaleAt(words, valuesFrom + i)) return false;
    if (stopsAtHoles && !(distanceMs <= HOLE_INTERVALS * this.intervalMs(row))) return false;
    this.#append(row, timestampMs, doubles[valuesFrom + i] ?? 0, false);
    return true;
  }

  /**
   * Prometheus sends series in the same order and at the same distance in every scrape. This loop records such samples
   * of the current block without a lookup or a call, and returns the index of the first that it leaves to the caller.
   */
  #continuePredicted({ words, doubles, from, valuesFrom }: SampleList, start: number): number {
    const { words: rows, doubles: times } = this;
    const source = this.#source;
    const end = Math.min(this.#blockEnd, start + this.size - this.next);
    const timestampMs = doubles[(from + start) * 2 + 1] ?? 0;
    const state = this.#stateAt(timestampMs);
    let row = this.next;
    let i = start;
    for (; i < end; i++, row++) {
      const at = row * WORDS;
      const listed = (from + i) * 4;
      if (rows[at] !== words[listed] || rows[at + 1] !== words[listed + 1]) break;
      if (doubles[(from + i) * 2 + 1] !== timestampMs || words[2 * (valuesFrom + i) + 1] === STALE_MARKER_HIGH) break;
      const distanceMs = timestampMs - (times[row * DOUBLES + 1] ?? 0);
      const distance = distanceMs | 0;
      const a = rows[at + FIRST_DISTANCE] ?? 0;
      const b = rows[at + FIRST_DISTANCE + 1] ?? 0;
      const c = rows[at + LAST_DISTANCE] ?? 0;
      // A distance that is at most a third longer than each of the others is no hole.
      const least = distance - (distance >> 2);
      if (distance !== distanceMs || distance <= 0 || !areRegular(a, b, c) || a < least || b < least || c < least)
        break;
      if (((rows[at + STATE] ?? 0) & (SOURCE_MASK | ENDED)) !== source || least < SHORTEST_INTERVAL_MS) break;
      times[row * DOUBLES + 1] = timestampMs;
      times[row * DOUBLES + VALUE] = doubles[valuesFrom + i] ?? 0;
      rows[at + LAST_DISTANCE] = b;
      rows[at + FIRST_DISTANCE + 1] = a;
      rows[at + FIRST_DISTANCE] = distance;
      rows[at + STATE] = state;
    }
    this.next = row;
    return i;
  }

  #stateAt(timestampMs: number): number {
    const delayS = Math.max(-MAX_DELAY_S, Math.min(MAX_DELAY_S, Math.round((this.#seenMs - timestampMs) / 1000)));
    // The shift turns the NaN of a source without its own time into 0.
    return (delayS << 16) | this.#source;
  }

  #append(row: number, timestampMs: number, value: number, isStale: boolean): void {
    const { words } = this;
    const at = row * WORDS;
    const distanceMs = timestampMs - this.lastMs(row);
    const flags = (isStale || this.hasEnded(row) ? IRREGULAR : 0) | (this.source(row) === this.#source ? 0 : BOUNDARY);
    words[at + LAST_DISTANCE] = words[at + FIRST_DISTANCE + 1] ?? 0;
    words[at + FIRST_DISTANCE + 1] = words[at + FIRST_DISTANCE] ?? 0;
    if (distanceMs <= MAX_DISTANCE_MS) words[at + FIRST_DISTANCE] = distanceMs | flags;
    else words.fill(0, at + FIRST_DISTANCE, at + STATE);
    words[at + STATE] = this.#stateAt(timestampMs) | (isStale ? ENDED : 0);
    this.doubles[row * DOUBLES + 1] = timestampMs;
    if (!isStale) this.doubles[row * DOUBLES + VALUE] = value;
  }

  /** Checks whether a sample `behindMs` older than the newest was already accepted or is too old to check. */
  #isRepeat(row: number, behindMs: number): boolean {
    let remainingMs = behindMs;
    for (let at = row * WORDS + FIRST_DISTANCE; at <= row * WORDS + LAST_DISTANCE; at++) {
      const word = this.words[at] ?? 0;
      if (remainingMs === 0) return true;
      if (word === 0) return remainingMs > MAX_DISTANCE_MS;
      if (word < 0) return true;
      if (remainingMs < (word & MAX_DISTANCE_MS)) return false;
      remainingMs -= word & MAX_DISTANCE_MS;
    }
    return true;
  }

  /** Inserts a timestamp among the newest four and drops the oldest. */
  #insertOutOfOrder(row: number, behindMs: number): void {
    const { words } = this;
    const last = row * WORDS + LAST_DISTANCE;
    let at = row * WORDS + FIRST_DISTANCE;
    let remainingMs = behindMs;
    for (; words[at] !== 0 && remainingMs > ((words[at] ?? 0) & MAX_DISTANCE_MS); at++) {
      remainingMs -= (words[at] ?? 0) & MAX_DISTANCE_MS;
    }
    const split = words[at] ?? 0;
    if (at < last) {
      words.copyWithin(at + 2, at + 1, last);
      words[at + 1] = split === 0 ? 0 : (split - remainingMs) | IRREGULAR;
    }
    words[at] = remainingMs | IRREGULAR;
  }
}

/** Checks that three distances have no flags and are under nine minutes, so that the interval is one of them. */
function areRegular(a: number, b: number, c: number): boolean {
  return (a | b | c) >>> 19 === 0;
}
