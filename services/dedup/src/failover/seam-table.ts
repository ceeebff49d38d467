import type { Orphan } from '../catch-up/orphans.ts';

/** The fields of a sample that a seam needs besides its timestamp. */
export interface SeamSample {
  /** A float's value, a native histogram's count; NaN for a stale marker. */
  readonly value: number;
  readonly stale: boolean;
  /** Whether the value only grows until it resets. */
  readonly monotonic: boolean;
}

interface SeamFindings {
  /** The number of samples held back because a counter was below its previous value. */
  readonly held: number;
  /** The widest gap in any series across the seam, or 0. */
  readonly widestSeamMs: number;
}

/** The samples of one scrape may reach the log this far apart, which is twice a sender's 5 s batch deadline. */
export const SEND_SKEW_MS = 10_000;
/**
 * The successor must be this far past an expected sample before it counts as lacking the series. Its queues may lag.
 */
const GRACE_MS = 30_000;
/**
 * The longest interval that is assumed. A seam window may hold only two samples of a series scraped once a minute. If
 * they are further apart, a scrape between them was missed or filled.
 */
export const MAX_INTERVAL_MS = 60_000;
/** A counter that seems to fall is held back for this many samples and this long. After that the fall is real. */
const MAX_HELD = 2;
const HOLD_MS = 30_000;

const MIN_SLOTS = 16;
const MAX_LOAD = 0.7;
/**
 * The float fields per slot are the last emitted time and value, the interval, and the successor's newest value and
 * time. That time stops advancing once the successor has taken the series over.
 */
const NUMBERS = 5;
/** The integer fields are the fingerprint halves, the flags, and the last sample's source and distance. */
const WORDS = 5;
const KNOWN = 1;
const TAKEN = 2;
const STALE = 4;
const HELD_SHIFT = 3;
const HELD_MASK = 3;
const HELD = HELD_MASK << HELD_SHIFT;
/** The successor's own counter has fallen since the previous replica stopped. */
const FELL = 32;
/** The interval was seen twice in a row. */
const STEADY = 64;
/** Two distances count as the same if they differ by no more than this share. */
const JITTER = 0.02;

/**
 * Records where the previous replica left each series and decides where the successor continues it (SPEC.md, "Seams").
 * It is an open-addressing table of flat buffers, at 60 bytes per slot, and lasts while the seam is open.
 */
export class SeamTable {
  #words = new Int32Array(MIN_SLOTS * WORDS);
  #numbers = new Float64Array(MIN_SLOTS * NUMBERS);
  #mask = MIN_SLOTS - 1;
  #size = 0;
  #highMs = -Infinity;
  #longestMs = 0;
  #successorHighMs = -Infinity;
  #dueMs = Infinity;
  #held = 0;
  #widestMs = 0;
  #endsFromMs = Infinity;
  #previousStopped = false;
  #source = 0;

  /** The number of series seen from either replica. */
  get size(): number {
    return this.#size;
  }

  /** The previous replica's newest sample, Unix ms, or `-Infinity`. */
  get highMs(): number {
    return this.#highMs;
  }

  /** Newest sample of the successor so far, Unix ms. */
  get successorHighMs(): number {
    return this.#successorHighMs;
  }

  /** The earliest time that a future stale marker can have, Unix ms, or `Infinity` if none is pending. */
  get orphansFromMs(): number {
    return this.#dueMs === -Infinity ? -Infinity : this.#endsFromMs;
  }

  /** Sets the source of the next samples. The distance between two sources is an earlier seam, not an interval. */
  setSource(epoch: number, isFilled = false): void {
    this.#source = 2 * epoch + Number(isFilled);
  }

  /** Records an emitted sample of the previous replica. Each series must be given in order. */
  recordEmitted(high: number, low: number, timestampMs: number, sample: SeamSample): void {
    let slot = this.#findSlot(high, low);
    if (this.#flags(slot) === 0) slot = this.#insert(slot, high, low);
    const at = slot * NUMBERS;
    const numbers = this.#numbers;
    const lastMs = numbers[at] ?? NaN;
    if (timestampMs <= lastMs) return;
    const isContinued = (this.#flags(slot) & STALE) === 0 && this.#words[slot * WORDS + 3] === this.#source;
    if (!Number.isNaN(lastMs) && isContinued)
      this.#recordDistance(slot, Math.min(timestampMs - lastMs, MAX_INTERVAL_MS));
    numbers[at] = timestampMs;
    numbers[at + 1] = sample.value;
    this.#words[slot * WORDS + 2] = (this.#flags(slot) & STEADY) | KNOWN | (sample.stale ? STALE : 0);
    this.#words[slot * WORDS + 3] = this.#source;
    this.#highMs = Math.max(this.#highMs, timestampMs);
    this.#dueMs = -Infinity;
  }

  /**
   * The interval is the shortest distance that was seen twice in a row, or else the shortest. So a missed scrape does
   * not make a series look slower, nor a late one faster.
   */
  #recordDistance(slot: number, distanceMs: number): void {
    const isSteady = Math.abs(distanceMs - (this.#words[slot * WORDS + 4] ?? 0)) <= JITTER * distanceMs;
    const wasSteady = (this.#flags(slot) & STEADY) !== 0;
    const isShorter = !((this.#numbers[slot * NUMBERS + 2] ?? NaN) <= distanceMs);
    if (isSteady === wasSteady ? isShorter : isSteady) this.#numbers[slot * NUMBERS + 2] = distanceMs;
    if (isSteady) this.#words[slot * WORDS + 2] = this.#flags(slot) | STEADY;
    this.#words[slot * WORDS + 4] = distanceMs;
    this.#longestMs = Math.max(this.#longestMs, distanceMs);
  }

  /**
   * Notes that the previous replica has stopped, so a fall in the successor's counter is now a real reset. An earlier
   * fall may be a reset that the previous replica has already shown.
   */
  markPreviousStopped(): void {
    this.#previousStopped = true;
  }

  /**
   * Decides whether the seam admits a sample of the successor. Repeats are left to the filter. Samples must be given
   * in order, including the ones from before the election.
   */
  admits(high: number, low: number, timestampMs: number, sample: SeamSample): boolean {
    this.#successorHighMs = Math.max(this.#successorHighMs, timestampMs);
    const slot = this.#findSlot(high, low);
    const flags = this.#flags(slot);
    if (flags === 0) {
      // A new series starts where the previous replica stopped, and never with a stale marker.
      if (sample.stale || timestampMs <= this.#floorMs()) return false;
      // The insert must come first because it may replace the buffers.
      const inserted = this.#insert(slot, high, low);
      this.#words[inserted * WORDS + 2] = TAKEN;
      this.#numbers[inserted * NUMBERS + 4] = timestampMs;
      return true;
    }
    // A sample that was held back before the takeover is also held back on a retry.
    if ((flags & TAKEN) !== 0) {
      return !(timestampMs < (this.#numbers[slot * NUMBERS + 4] ?? NaN)) && !this.#endsAgain(slot, timestampMs, sample);
    }
    return this.#continues(slot, timestampMs, sample);
  }

  /** Checks whether a sample is a second stale marker directly after the one that the seam wrote. */
  #endsAgain(slot: number, timestampMs: number, { stale }: SeamSample): boolean {
    const flags = this.#flags(slot);
    if ((flags & STALE) === 0 || stale) return (flags & STALE) !== 0;
    if (timestampMs > (this.#numbers[slot * NUMBERS] ?? NaN)) this.#words[slot * WORDS + 2] = flags & ~STALE;
    return false;
  }

  #continues(slot: number, timestampMs: number, sample: SeamSample): boolean {
    const at = slot * NUMBERS;
    const numbers = this.#numbers;
    // A retried or late request must not count twice.
    const successorStepMs = timestampMs - (numbers[at + 4] ?? NaN);
    if (successorStepMs <= 0) return false;
    const fallsNow = this.#recordSuccessorSample(slot, timestampMs, sample);
    if (timestampMs < this.#continuesAtMs(slot, successorStepMs)) return false;
    const hasEnded = (this.#flags(slot) & STALE) !== 0;
    if (sample.stale && hasEnded) return false;
    if (!fallsNow && this.#seemsToFall(slot, timestampMs, sample)) return false;
    this.#words[slot * WORDS + 2] = (this.#flags(slot) & ~STALE) | TAKEN;
    if (!hasEnded) this.#widestMs = Math.max(this.#widestMs, timestampMs - (numbers[at] ?? NaN));
    return true;
  }

  /** Records the successor's newest sample and returns whether its value fell. */
  #recordSuccessorSample(slot: number, timestampMs: number, { value, monotonic }: SeamSample): boolean {
    const at = slot * NUMBERS;
    const falls = (this.#numbers[at + 3] ?? NaN) > value;
    this.#numbers[at + 3] = value;
    this.#numbers[at + 4] = timestampMs;
    if (falls && monotonic && this.#previousStopped) this.#words[slot * WORDS + 2] = this.#flags(slot) | FELL;
    return falls;
  }

  /** Returns the findings since the last call. */
  takeFindings(): SeamFindings {
    const findings = { held: this.#held, widestSeamMs: this.#widestMs };
    this.#held = 0;
    this.#widestMs = 0;
    return findings;
  }

  /**
   * Returns the series that the successor should have sent by now and has not. Each is returned once, with a stale
   * marker one interval after its last sample.
   *
   * @param isLast whether the seam is closing, in which case there is no grace period
   */
  takeOrphans(isLast = false): readonly Orphan[] {
    if (this.#dueMs === Infinity || (!isLast && this.#successorHighMs < this.#dueMs)) return [];
    const orphans: Orphan[] = [];
    let dueMs = Infinity;
    let endsFromMs = Infinity;
    for (let slot = 0; slot <= this.#mask; slot++) {
      const flags = this.#flags(slot);
      // Skip free slots and series that have ended, were continued, or are only held back by a falling counter.
      if ((flags & (KNOWN | TAKEN | STALE | HELD)) !== KNOWN) continue;
      const lastMs = this.#numbers[slot * NUMBERS] ?? 0;
      const intervalMs = this.#intervalMs(slot);
      const pastMs = lastMs + (isLast ? this.#lastDistanceMs(slot) : orphanDistanceMs(intervalMs));
      if (this.#successorHighMs < pastMs) {
        dueMs = Math.min(dueMs, pastMs);
        endsFromMs = Math.min(endsFromMs, lastMs + intervalMs);
      } else {
        orphans.push(this.#endSeries(slot, lastMs + intervalMs));
      }
    }
    this.#dueMs = dueMs;
    this.#endsFromMs = endsFromMs;
    return orphans;
  }

  #endSeries(slot: number, timestampMs: number): Orphan {
    const at = slot * WORDS;
    this.#words[at + 2] = this.#flags(slot) | TAKEN | STALE;
    this.#numbers[slot * NUMBERS] = timestampMs;
    return { high: this.#words[at] ?? 0, low: this.#words[at + 1] ?? 0, timestampMs };
  }

  /** Returns the time from which new series start, which is the earliest the previous replica may have left unsent. */
  #floorMs(): number {
    return this.#highMs - SEND_SKEW_MS - this.#longestMs;
  }

  /** A series continues half an interval after its last sample, or at once if it ended or has no known interval. */
  #continuesAtMs(slot: number, successorStepMs: number): number {
    const lastMs = this.#numbers[slot * NUMBERS] ?? 0;
    const intervalMs = this.#hasInterval(slot) ? this.#intervalMs(slot) : Math.min(successorStepMs, MAX_INTERVAL_MS);
    const ended = (this.#flags(slot) & STALE) !== 0;
    return ended || Number.isNaN(intervalMs) ? lastMs + 1 : lastMs + intervalMs / 2;
  }

  /** Detects a counter that only seems to fall because the successor's clock is ahead and its value is older. */
  #seemsToFall(slot: number, timestampMs: number, sample: SeamSample): boolean {
    if (!sample.monotonic || sample.stale || (this.#flags(slot) & (STALE | FELL)) !== 0) return false;
    const lastValue = this.#numbers[slot * NUMBERS + 1] ?? NaN;
    if (!(sample.value < lastValue) || !this.#mayBeHeld(slot, timestampMs)) return false;
    this.#held++;
    return true;
  }

  #mayBeHeld(slot: number, timestampMs: number): boolean {
    const flags = this.#flags(slot);
    const held = (flags >> HELD_SHIFT) & HELD_MASK;
    if (held >= MAX_HELD) return timestampMs < (this.#numbers[slot * NUMBERS] ?? 0) + HOLD_MS;
    this.#words[slot * WORDS + 2] = flags + (1 << HELD_SHIFT);
    return true;
  }

  /**
   * Returns how far past a series the successor must be when the seam closes for it to be an orphan. A series with a
   * single sample is assumed to be slow, because no later record can tell.
   */
  #lastDistanceMs(slot: number): number {
    return 1.5 * (this.#hasInterval(slot) ? this.#intervalMs(slot) : MAX_INTERVAL_MS);
  }

  #hasInterval(slot: number): boolean {
    return !Number.isNaN(this.#numbers[slot * NUMBERS + 2] ?? NaN);
  }

  #intervalMs(slot: number): number {
    const learnedMs = this.#numbers[slot * NUMBERS + 2] ?? NaN;
    return Number.isNaN(learnedMs) ? this.#longestMs || MAX_INTERVAL_MS : learnedMs;
  }

  #flags(slot: number): number {
    return this.#words[slot * WORDS + 2] ?? 0;
  }

  /** Returns the slot of a fingerprint, or the free slot that it would take. */
  #findSlot(high: number, low: number): number {
    const words = this.#words;
    for (let slot = (low ^ (high >>> 7)) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      const at = slot * WORDS;
      if (words[at + 2] === 0 || (words[at] === (high | 0) && words[at + 1] === (low | 0))) return slot;
    }
  }

  #insert(free: number, high: number, low: number): number {
    let slot = free;
    if (this.#size >= (this.#mask + 1) * MAX_LOAD) {
      this.#grow();
      slot = this.#findSlot(high, low);
    }
    this.#words.set([high, low, KNOWN], slot * WORDS);
    this.#numbers.fill(NaN, slot * NUMBERS, (slot + 1) * NUMBERS);
    this.#size++;
    return slot;
  }

  #grow(): void {
    const words = this.#words;
    const numbers = this.#numbers;
    const slots = (this.#mask + 1) * 2;
    this.#words = new Int32Array(slots * WORDS);
    this.#numbers = new Float64Array(slots * NUMBERS);
    this.#mask = slots - 1;
    for (let at = 0, from = 0; at < words.length; at += WORDS, from += NUMBERS) {
      if (words[at + 2] === 0) continue;
      const slot = this.#findSlot(words[at] ?? 0, words[at + 1] ?? 0);
      this.#words.set(words.subarray(at, at + WORDS), slot * WORDS);
      this.#numbers.set(numbers.subarray(from, from + NUMBERS), slot * NUMBERS);
    }
  }
}

/** Returns how far past a series' last sample the successor must be for the series to be an orphan. */
function orphanDistanceMs(intervalMs: number): number {
  return 2 * intervalMs + GRACE_MS;
}
