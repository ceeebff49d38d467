export const DEFAULT_SEED = 1;

/** The seed of everything random in a test. It is fixed unless `TANDEM_SEED` gives another one. */
export function testSeed(): number {
  const text = process.env['TANDEM_SEED'] ?? String(DEFAULT_SEED);
  if (!/^\d{1,9}$/.test(text)) throw new Error(`TANDEM_SEED must be a number of up to nine digits, got "${text}"`);
  return Number(text);
}

/**
 * The number of random cases of a costly test. `TANDEM_RUNS` multiplies it: the release check runs four times as many.
 */
export function testRuns(quick: number): number {
  const text = process.env['TANDEM_RUNS'] ?? '1';
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new Error(`TANDEM_RUNS must be a whole number from 1, got "${text}"`);
  return quick * Number(text);
}

/**
 * Returns `quick` of some costly cases, evenly spaced from the first. With a `TANDEM_RUNS` above 1, as in the release
 * check, it returns all.
 */
export function testCases<const T>(quick: number, cases: readonly T[]): readonly T[] {
  if (testRuns(1) > 1) return cases;
  const picked = Array.from({ length: quick }, (_, at) => Math.floor((at * cases.length) / quick));
  return cases.filter((_, index) => picked.includes(index));
}

/** Seeded randomness (Mulberry32): the same seed gives the same numbers. */
export class Random {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  /** Returns a number in [0, 1). */
  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(this.#state ^ (this.#state >>> 15), 1 | this.#state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4_294_967_296;
  }

  /** Returns an integer. Both bounds are inclusive. */
  between(least: number, most: number): number {
    return least + Math.floor(this.next() * (most - least + 1));
  }

  /** Returns true with this probability. */
  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(items: readonly T[]): T {
    const item = items[Math.floor(this.next() * items.length)];
    if (item === undefined) throw new Error('cannot pick: there is nothing to choose from');
    return item;
  }

  /** The same items in random order. */
  shuffled<T>(items: readonly T[]): T[] {
    const ranked = items.map((item) => ({ item, rank: this.next() }));
    return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item);
  }

  /** Returns an independent generator, so that drawing from it does not shift this one. */
  fork(): Random {
    return new Random(Math.floor(this.next() * 4_294_967_296));
  }
}
