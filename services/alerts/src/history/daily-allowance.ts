const DAY_MS = 86_400_000;

interface DailyLimits {
  readonly allBytes: number;
  /** One alert name cannot use up the day of the others. */
  readonly bytesOfName: number;
}

/** Bounds what an instance adds to the history in a UTC day. The topic itself is bounded only by time. */
export class DailyAllowance {
  readonly #limits: DailyLimits;
  readonly #usedByName = new Map<string, number>();
  #used = 0;
  #day = 0;

  constructor(limits: DailyLimits) {
    this.#limits = limits;
  }

  has(name: string, nowMs: number): boolean {
    const day = Math.floor(nowMs / DAY_MS);
    if (day !== this.#day) {
      this.#day = day;
      this.#used = 0;
      this.#usedByName.clear();
    }
    return this.#used < this.#limits.allBytes && (this.#usedByName.get(name) ?? 0) < this.#limits.bytesOfName;
  }

  use(name: string, bytes: number): void {
    this.#used += bytes;
    this.#usedByName.set(name, (this.#usedByName.get(name) ?? 0) + bytes);
  }
}
