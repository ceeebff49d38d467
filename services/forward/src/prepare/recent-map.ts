/** An entry lasts for at least this long after its last use, which is longer than the lookback of a query. */
const GENERATION_MS = 600_000;

/** A map that forgets what has not been used for a while, and holds at most twice `size` entries. */
export class RecentMap<Value> {
  readonly #size: number;
  readonly #now: () => number;
  #current = new Map<string, Value>();
  #previous = new Map<string, Value>();
  #sinceMs: number;

  constructor(size: number, now: () => number) {
    this.#size = size;
    this.#now = now;
    this.#sinceMs = now();
  }

  get isEmpty(): boolean {
    return this.#current.size + this.#previous.size === 0;
  }

  /** Only {@link set} counts as a use. */
  get(key: string): Value | undefined {
    return this.#current.get(key) ?? this.#previous.get(key);
  }

  set(key: string, value: Value): void {
    this.#previous.delete(key);
    this.#current.set(key, value);
    if (this.#current.size < this.#size && this.#now() - this.#sinceMs < GENERATION_MS) return;
    this.#previous = this.#current;
    this.#current = new Map();
    this.#sinceMs = this.#now();
  }

  delete(key: string): void {
    this.#current.delete(key);
    this.#previous.delete(key);
  }
}
