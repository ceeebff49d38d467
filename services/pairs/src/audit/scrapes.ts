/** The samples of one target in the output that have one timestamp and one replica. Stale markers do not count. */
export interface Scrape {
  readonly timeMs: number;
  readonly replica: number;
  /** The log time that dedup had reached when the first of them came out. */
  readonly atMs: number;
  /** Whether they came out as they arrived. Otherwise `atMs` may be too early. */
  readonly isPrompt: boolean;
  /** Whether another replica is known to have been the elected one. */
  readonly isStandby: boolean;
  readonly samples: number;
}

/** The recent output of one target, in ascending order. */
export class Scrapes {
  readonly #list: (Scrape & { samples: number })[] = [];
  #shape: { readonly shortestMs: number; readonly hasOneSource: boolean } | undefined;

  get length(): number {
    return this.#list.length;
  }

  get hasOneSource(): boolean {
    return this.#measure().hasOneSource;
  }

  /** Whether a series with this shortest step has its timestamps to itself, because the target has others in between. */
  areStamped(seriesStepMs: number): boolean {
    return this.#measure().shortestMs < 0.9 * seriesStepMs;
  }

  addSample(timeMs: number, origin: Omit<Scrape, 'timeMs' | 'samples'>): void {
    const known = this.#find(timeMs, origin.replica);
    if (known !== undefined) known.samples++;
    else {
      this.#list.splice(this.#countUpTo(timeMs), 0, { ...origin, timeMs, samples: 1 });
      this.#shape = undefined;
    }
  }

  of({ timeMs, replica }: Pick<Scrape, 'timeMs' | 'replica'>): Scrape | undefined {
    return this.#find(timeMs, replica);
  }

  /** Returns the timestamp of the last scrape before a time, or undefined if none is known. */
  lastBefore(timeMs: number): number | undefined {
    return this.#list[this.#countUpTo(timeMs - 1) - 1]?.timeMs;
  }

  /** Both ends are included. */
  between(fromMs: number, toMs: number): readonly Scrape[] {
    return this.#list.slice(this.#countUpTo(fromMs - 1), this.#countUpTo(toMs));
  }

  /** Keeps two scrapes from before a log time, which show where a hole began. */
  forgetBefore(atMs: number): void {
    const first = this.#list.findIndex((scrape) => scrape.atMs >= atMs);
    this.#list.splice(0, (first < 0 ? this.#list.length : first) - 2);
    this.#shape = undefined;
  }

  #find(timeMs: number, replica: number): (Scrape & { samples: number }) | undefined {
    for (let index = this.#countUpTo(timeMs) - 1; this.#list[index]?.timeMs === timeMs; index--) {
      if (this.#list[index]?.replica === replica) return this.#list[index];
    }
    return undefined;
  }

  #countUpTo(timeMs: number): number {
    let low = 0;
    for (let high = this.#list.length; low < high;) {
      const middle = (low + high) >> 1;
      if ((this.#list[middle]?.timeMs ?? Infinity) <= timeMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #measure(): { readonly shortestMs: number; readonly hasOneSource: boolean } {
    if (this.#shape !== undefined) return this.#shape;
    const lastMs = new Map<number, number>();
    let shortestMs = Infinity;
    for (const { timeMs, replica } of this.#list) {
      if (replica >= 0) shortestMs = Math.min(shortestMs, timeMs - (lastMs.get(replica) ?? -Infinity));
      lastMs.set(replica, timeMs);
    }
    return (this.#shape = { shortestMs, hasOneSource: lastMs.size <= 1 });
  }
}
