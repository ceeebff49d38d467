import { MAX_INTERVAL_MS, type SeamSample } from '../failover/seam-table.ts';

/** The number of float fields per slot, which are listed below. */
const NUMBERS = 10;
/** The integer fields per slot are the two fingerprint halves, the flags and the target index. */
const WORDS = 4;
const MIN_SLOTS = 16;
const MAX_LOAD = 0.7;

/** The float fields. `LAST` is the last emitted sample, and `LEADER` is the elected replica's newest one. */
export const LAST_MS = 0;
export const LAST_VALUE = 1;
export const INTERVAL_MS = 2;
export const LEADER_MS = 3;
export const LEADER_VALUE = 4;
export const STANDBY_MS = 5;
export const STANDBY_VALUE = 6;
/** Time of the elected replica's stale marker that is held. */
export const HELD_MS = 7;
/** The timestamp of the elected replica's first waiting sample, or NaN. */
export const WAITING_MS = 8;
/** The log time at which the wait ends. */
export const UNTIL_MS = 9;

/** The series is known. */
export const KNOWN = 1;
/** The last emitted sample is a stale marker. */
export const STALE = 2;
/** The last emitted sample came from the standby. */
export const BY_STANDBY = 4;
/** The elected replica has reported the series missing. */
export const ABSENT = 8;
/** The elected replica's newest sample is a stale marker. */
const LEADER_ENDED = 16;
/** The standby's newest sample is a stale marker. */
const STANDBY_ENDED = 32;
/** The bits from here up count the samples held back because a counter seems to fall. */
export const FALLS_SHIFT = 6;

type FillValue = Pick<FillSample, 'value' | 'stale'>;

/** Stores the series of filled targets in an open-addressing table of flat buffers, at 96 bytes per slot. */
export class FillSeries {
  #words = new Int32Array(MIN_SLOTS * WORDS);
  #numbers = new Float64Array(MIN_SLOTS * NUMBERS);
  #mask = MIN_SLOTS - 1;
  #size = 0;
  #longestMs = 0;

  get size(): number {
    return this.#size;
  }

  /** The longest time between two samples of one replica that any series has shown, ms. */
  get longestMs(): number {
    return this.#longestMs;
  }

  /** The capacity, including free slots. */
  get slots(): number {
    return this.#mask + 1;
  }

  /** Returns the slot of a series, or the free slot (with flags 0) that it would take. */
  slotOf(high: number, low: number): number {
    const words = this.#words;
    for (let slot = (low ^ (high >>> 7)) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      const at = slot * WORDS;
      if (words[at + 2] === 0 || (words[at] === (high | 0) && words[at + 1] === (low | 0))) return slot;
    }
  }

  /** Adds a series with all float fields NaN. This invalidates earlier slot numbers. */
  insert(high: number, low: number, target: number): number {
    if (this.#size >= this.slots * MAX_LOAD) this.#grow();
    const slot = this.slotOf(high, low);
    this.#words.set([high, low, KNOWN, target], slot * WORDS);
    this.#numbers.fill(NaN, slot * NUMBERS, (slot + 1) * NUMBERS);
    this.#size++;
    return slot;
  }

  number(slot: number, field: number): number {
    return this.#numbers[slot * NUMBERS + field] ?? NaN;
  }

  setNumber(slot: number, field: number, value: number): void {
    this.#numbers[slot * NUMBERS + field] = value;
  }

  /**
   * Records a replica's sample and learns the interval, which is capped at a minute. It uses the shortest distance, so
   * missed scrapes do not count. It ignores the distance after a stale marker, which dedup may have written itself.
   */
  recordScrape(
    slot: number,
    field: typeof LEADER_MS | typeof STANDBY_MS,
    timestampMs: number,
    sample: FillValue,
  ): void {
    const distanceMs = Math.min(timestampMs - this.number(slot, field), MAX_INTERVAL_MS);
    const hadEnded = this.recordSample(slot, field, timestampMs, sample);
    if (!(distanceMs > 0) || hadEnded) return;
    if (!(this.number(slot, INTERVAL_MS) <= distanceMs)) this.setNumber(slot, INTERVAL_MS, distanceMs);
    this.#longestMs = Math.max(this.#longestMs, distanceMs);
  }

  /** Returns the series' interval. If that is unknown, it uses the longest interval of any series. */
  intervalMs(slot: number): number {
    const learnedMs = this.number(slot, INTERVAL_MS);
    return Number.isNaN(learnedMs) ? this.#longestMs || MAX_INTERVAL_MS : learnedMs;
  }

  /**
   * Records a replica's sample without learning the interval. Each value field follows its time field.
   *
   * @returns whether the replica's previous sample was a stale marker
   */
  recordSample(
    slot: number,
    field: typeof LEADER_MS | typeof STANDBY_MS,
    timestampMs: number,
    sample: FillValue,
  ): boolean {
    this.setNumber(slot, field, timestampMs);
    this.setNumber(slot, field + 1, sample.value);
    const flags = this.flags(slot);
    const ended = field === LEADER_MS ? LEADER_ENDED : STANDBY_ENDED;
    this.setFlags(slot, sample.stale ? flags | ended : flags & ~ended);
    return (flags & ended) !== 0;
  }

  flags(slot: number): number {
    return this.#words[slot * WORDS + 2] ?? 0;
  }

  setFlags(slot: number, flags: number): void {
    this.#words[slot * WORDS + 2] = flags;
  }

  high(slot: number): number {
    return this.#words[slot * WORDS] ?? 0;
  }

  low(slot: number): number {
    return this.#words[slot * WORDS + 1] ?? 0;
  }

  /** Index of its target. */
  target(slot: number): number {
    return this.#words[slot * WORDS + 3] ?? 0;
  }

  #grow(): void {
    const words = this.#words;
    const numbers = this.#numbers;
    this.#mask = this.slots * 2 - 1;
    this.#words = new Int32Array(this.slots * WORDS);
    this.#numbers = new Float64Array(this.slots * NUMBERS);
    for (let at = 0, from = 0; at < words.length; at += WORDS, from += NUMBERS) {
      if (words[at + 2] === 0) continue;
      const slot = this.slotOf(words[at] ?? 0, words[at + 1] ?? 0);
      this.#words.set(words.subarray(at, at + WORDS), slot * WORDS);
      this.#numbers.set(numbers.subarray(from, from + NUMBERS), slot * NUMBERS);
    }
  }
}

/** The fields of a sample that a fill needs besides its timestamp. */
export interface FillSample extends SeamSample {
  /** Halves of the hash of its job and instance. */
  readonly targetHigh: number;
  readonly targetLow: number;
  /** This is set for a scrape's own series, which are `up` and the `scrape_*` series. */
  readonly report: 'up' | 'scrape' | undefined;
}

/** Decides whether a sample is emitted. */
export interface FillJudge {
  admits(high: number, low: number, timestampMs: number, sample: FillSample): boolean;
}

export type FillVisitor = (high: number, low: number, timestampMs: number, sample: FillSample) => void;

/** The replica that an emitted sample came from. `other` is neither the elected replica nor the current standby. */
export type FillSource = 'elected' | 'standby' | 'other';

/** Checks whether a sample says that its replica has lost the series. */
export function reportsMissing({ stale, report, value }: FillSample): boolean {
  return stale || (report === 'up' && value === 0);
}
