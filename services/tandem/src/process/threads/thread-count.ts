import type { Delays } from './delay-meter.ts';

/** The load is looked at this often. */
export const LOOK_MS = 2000;

/** A further thread costs memory and some CPU, so it waits until the others have work for this share of their time. */
const BUSY = 0.8;
/** Delays are averaged over spans of this length, because they swing from one commit to the next. */
const SPAN_LOOKS = 10_000 / LOOK_MS;
/** Delays may still rise in the first span of a backlog, and two more show whether they fall. */
const BUSY_LOOKS = 3 * SPAN_LOOKS;
/** A consumer is catching up if its delay is this much lower than one or two spans ago, such as 87 s after 90 s. */
const GAIN_SECONDS = 3;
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

/** Whether a look needs the delays, which a process with little to do thus never measures. */
export function needsDelays({ busy }: Load): boolean {
  return Math.max(...busy) >= QUIET;
}

/**
 * Adds a thread while those with partitions are busy, and removes one once fewer would have little to do. Threads that
 * are catching up are busy too, but they are enough for the load, and a partition that moved would have to start over.
 */
export class ThreadCount {
  readonly #most: number;
  #threads = 1;
  #recent: number[] = [];
  #delays: Delays[] = [];
  #quietLooks = 0;
  #looksWithRoom = Infinity;

  constructor(most: number) {
    this.#most = most;
  }

  /**
   * Returns how many threads there should be.
   *
   * @param hasRoom whether the state that would move fits into memory twice, as it must until the old copy is collected
   */
  wanted({ busy, holders, cores }: Load, delays: Delays | 'rebuilding', hasRoom = true): number {
    const threads = busy.length;
    this.#looksWithRoom = hasRoom ? this.#looksWithRoom + 1 : 0;
    // What has given way tries again within minutes, so room that has just come free is not there to stay.
    const mustStay = delays === 'rebuilding' || this.#looksWithRoom < QUIET_LOOKS;
    if (threads !== this.#threads || mustStay) this.#startOver(threads);
    if (mustStay) return threads;
    // A thread that waits for a core or for the disk looks busy too, and another one would not help it.
    const working = (shares: readonly number[]): number => Math.min(sum(shares), cores);
    this.#recent = [...this.#recent, working(busy.slice(-holders)) / holders].slice(-BUSY_LOOKS);
    this.#delays = [...this.#delays, delays].slice(-BUSY_LOOKS);
    // The main thread takes over from the last holder.
    const withOneLess = holders > 1 ? working(busy.slice(-holders)) / (holders - 1) : working(busy);
    this.#quietLooks = threads > 1 && withOneLess < QUIET ? this.#quietLooks + 1 : 0;
    const isBusy = this.#recent.length === BUSY_LOOKS && sum(this.#recent) > BUSY * BUSY_LOOKS;
    const change =
      isBusy && threads < this.#most && !isCatchingUp(this.#delays) ? 1 : -Number(this.#quietLooks >= QUIET_LOOKS);
    // A change that fails or is put off is thus not tried again at once.
    if (isBusy || change !== 0) this.#startOver(threads);
    return threads + change;
  }

  #startOver(threads: number): void {
    this.#threads = threads;
    this.#recent = [];
    this.#delays = [];
    this.#quietLooks = 0;
  }
}

function isCatchingUp(looks: readonly Delays[]): boolean {
  const consumers = new Set(looks.flatMap((delays) => [...delays.keys()]));
  return [...consumers].some((consumer) => {
    // A span without a delay has no mean, and so shows no gain.
    const meanIn = (span: number): number => {
      const ofSpan = looks.slice(span * SPAN_LOOKS, (span + 1) * SPAN_LOOKS);
      const known = ofSpan.flatMap((delays) => delays.get(consumer) ?? []);
      return sum(known) / known.length;
    };
    return [0, 1].some((span) => meanIn(span) - meanIn(2) >= GAIN_SECONDS);
  });
}

function sum(shares: readonly number[]): number {
  return shares.reduce((a, b) => a + b, 0);
}
