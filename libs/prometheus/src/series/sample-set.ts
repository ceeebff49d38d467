const MIN_SLOTS = 16;
const MAX_LOAD = 0.7;
/** A slot holds the two fingerprint halves and a 1-based time offset. An offset of 0 marks a free slot. */
const WORDS = 3;
/** The samples of a series within about two seconds have the same hash, so that a span of time can be searched. */
const PERIOD_BITS = 11;

/** An exact set of samples, by series and time, in one flat buffer of 17 to 34 bytes a sample. */
export class SampleSet {
  readonly #fromMs: number;
  #words = new Int32Array(MIN_SLOTS * WORDS);
  #size = 0;

  /** @param fromMs the earliest timestamp. All timestamps must be less than 24 days after it. */
  constructor(fromMs: number) {
    this.#fromMs = fromMs;
  }

  get memoryBytes(): number {
    return this.#words.byteLength;
  }

  /** @returns whether the sample was not in the set before */
  add(high: number, low: number, timestampMs: number): boolean {
    if (this.#size >= (this.#words.length / WORDS) * MAX_LOAD) this.#grow();
    const isNew = insertSlot(this.#words, high | 0, low | 0, timestampMs - this.#fromMs + 1);
    if (isNew) this.#size++;
    return isNew;
  }

  /** Checks whether a series has a sample between two times, both included. */
  hasBetween(high: number, low: number, fromMs: number, untilMs: number): boolean {
    const words = this.#words;
    const mask = words.length / WORDS - 1;
    const from = Math.max(1, fromMs - this.#fromMs + 1);
    const until = untilMs - this.#fromMs + 1;
    for (let period = from >> PERIOD_BITS; period <= until >> PERIOD_BITS; period++) {
      for (let slot = hashOf(low, period) & mask; words[slot * WORDS + 2] !== 0; slot = (slot + 1) & mask) {
        const at = slot * WORDS;
        const time = words[at + 2] ?? 0;
        if (words[at] === (high | 0) && words[at + 1] === (low | 0) && time >= from && time <= until) return true;
      }
    }
    return false;
  }

  #grow(): void {
    const old = this.#words;
    this.#words = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += WORDS) {
      if (old[at + 2] !== 0) insertSlot(this.#words, old[at] ?? 0, old[at + 1] ?? 0, old[at + 2] ?? 0);
    }
  }
}

function hashOf(low: number, period: number): number {
  return low ^ (Math.imul(period, 0x9e3779b1) >>> 7);
}

function insertSlot(words: Int32Array, high: number, low: number, time: number): boolean {
  const mask = words.length / WORDS - 1;
  for (let slot = hashOf(low, time >> PERIOD_BITS) & mask; ; slot = (slot + 1) & mask) {
    const at = slot * WORDS;
    if (words[at] === high && words[at + 1] === low && words[at + 2] === time) return false;
    if (words[at + 2] !== 0) continue;
    words[at] = high;
    words[at + 1] = low;
    words[at + 2] = time;
    return true;
  }
}
