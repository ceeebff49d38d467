const { imul } = Math;

/** The high half uses the first multipliers of 128-bit MurmurHash3, and the low half uses the 32-bit variant's. */
const HIGH_1 = 0x239b961b;
const HIGH_2 = 0xab0e9789;
const LOW_1 = 0xcc9e2d51;
const LOW_2 = 0x1b873593;

function finish(hash: number): number {
  let h = hash ^ (hash >>> 16);
  h = imul(h, 0x7feb352d);
  h ^= h >>> 15;
  h = imul(h, 0x846ca68b);
  return h ^ (h >>> 16);
}

function mixHigh(word: number): number {
  return imul(rotate(imul(word, HIGH_1), 15), HIGH_2);
}

function mixLow(word: number): number {
  return imul(rotate(imul(word, LOW_1), 15), LOW_2);
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

/**
 * Hashes a label's UTF-8 name and value into two independent 32-bit halves. A series fingerprint is the sum of its
 * label hashes per half, so label order does not matter.
 *
 * The function must never change, because it assigns series to partitions. It is not cryptographic, so a sender can
 * craft collisions.
 */
export class LabelHasher {
  /** The high half of the last hash, a signed 32-bit integer. */
  high = 0;
  /** The low half of the last hash, a signed 32-bit integer. */
  low = 0;
  readonly #view: DataView;

  constructor(view: DataView) {
    this.#view = view;
  }

  /** Hashes the name and value at these byte offsets into `high` and `low`. */
  hash(nameFrom: number, nameTo: number, valueFrom: number, valueTo: number): void {
    const lengths = imul(nameTo - nameFrom, 0x9e3779b1) + (valueTo - valueFrom);
    this.high = 0x2f0b4a27 ^ lengths;
    this.low = 0x165667b1 + lengths;
    this.#absorb(nameFrom, nameTo);
    this.#absorb(valueFrom, valueTo);
    this.high = finish(this.high);
    this.low = finish(this.low);
  }

  /** Mixes in four bytes at a time. The last word overlaps the previous one, or is partial for a short string. */
  #absorb(from: number, to: number): void {
    const view = this.#view;
    const last = to - 4;
    let { high, low } = this;
    for (let at = from; at < last; at += 4) {
      const word = view.getInt32(at, true);
      high = (imul(rotate(high ^ mixHigh(word), 19), 5) + 0x561ccd1b) | 0;
      low = (imul(rotate(low ^ mixLow(word), 13), 5) + 0xe6546b64) | 0;
    }
    const word = last < from ? this.#short(from, to) : view.getInt32(last, true);
    this.high = (imul(rotate(high ^ mixHigh(word), 19), 5) + 0x561ccd1b) | 0;
    this.low = (imul(rotate(low ^ mixLow(word), 13), 5) + 0xe6546b64) | 0;
  }

  #short(from: number, to: number): number {
    let word = 0;
    for (let at = from; at < to; at++) word = (word << 8) | this.#view.getUint8(at);
    return word;
  }
}
