/** The load is looked at this often. */
export const LOOK_MS = 2000;

/** A further thread costs memory and some CPU, so it waits until the others have work for this share of their time. */
const BUSY = 0.8;
const BUSY_LOOKS = 10_000 / LOOK_MS;
/** A partition's state is rebuilt when it moves, so a thread ends only well after it has become needless. */
const QUIET = 0.5;
const QUIET_LOOKS = 300_000 / LOOK_MS;

/** What the threads have done since the last look, in shares of that time. */
export interface Load {
  /** The main thread comes first. */
  readonly busy: readonly number[];
  /** How many of them hold partitions, counted from the last. */
  readonly holders: number;
  /** The CPU time of the process. */
  readonly cores: number;
}

/** Adds a thread while those with partitions are busy, and removes one once fewer would have little to do. */
export class ThreadCount {
  readonly #most: number;
  #threads = 1;
  #recent: number[] = [];
  #quietLooks = 0;

  constructor(most: number) {
    this.#most = most;
  }

  /** Returns how many threads there should be. */
  wanted({ busy, holders, cores }: Load): number {
    const threads = busy.length;
    if (threads !== this.#threads) this.#startOver(threads);
    // A thread that waits for a core or for the disk looks busy too, and another one would not help it.
    const working = (shares: readonly number[]): number => Math.min(sum(shares), cores);
    this.#recent = [...this.#recent, working(busy.slice(-holders)) / holders].slice(-BUSY_LOOKS);
    // The main thread takes over from the last holder.
    const withOneLess = holders > 1 ? working(busy.slice(-holders)) / (holders - 1) : working(busy);
    this.#quietLooks = threads > 1 && withOneLess < QUIET ? this.#quietLooks + 1 : 0;
    const isBusy = this.#recent.length === BUSY_LOOKS && sum(this.#recent) > BUSY * BUSY_LOOKS;
    const change = isBusy && threads < this.#most ? 1 : -Number(this.#quietLooks >= QUIET_LOOKS);
    // A change that fails is thus not tried again at once.
    if (change !== 0) this.#startOver(threads);
    return threads + change;
  }

  #startOver(threads: number): void {
    this.#threads = threads;
    this.#recent = [];
    this.#quietLooks = 0;
  }
}

function sum(shares: readonly number[]): number {
  return shares.reduce((a, b) => a + b, 0);
}
