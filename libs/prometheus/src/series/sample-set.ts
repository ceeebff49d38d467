const MIN_SLOTS = 16;
const MAX_LOAD = 0.7;
/** A slot holds the two fingerprint halves and a 1-based time offset. An offset of 0 marks a free slot. */
const WORDS = 3;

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

  #grow(): void {
    const old = this.#words;
    this.#words = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += WORDS) {
      if (old[at + 2] !== 0) insertSlot(this.#words, old[at] ?? 0, old[at + 1] ?? 0, old[at + 2] ?? 0);
    }
  }
}

function insertSlot(words: Int32Array, high: number, low: number, time: number): boolean {
  const mask = words.length / WORDS - 1;
  for (let slot = (low ^ (Math.imul(time, 0x9e3779b1) >>> 7)) & mask; ; slot = (slot + 1) & mask) {
    const at = slot * WORDS;
    if (words[at] === high && words[at + 1] === low && words[at + 2] === time) return false;
    if (words[at + 2] !== 0) continue;
    words[at] = high;
    words[at + 1] = low;
    words[at + 2] = time;
    return true;
  }
}
