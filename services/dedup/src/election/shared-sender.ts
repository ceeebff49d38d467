/** The share of repeats is meaningful from this many samples on. */
const ENOUGH_SAMPLES = 100;
const REPEATED_SHARE = 0.1;
/** Sample spacing is checked this often. */
const LOOK_INTERVAL_MS = 60_000;
/** A check needs at least this many series. */
const ENOUGH_SERIES = 4;
/** A check is positive if this share of the series is unevenly spaced. */
const UNEVEN_SHARE = 1 / 3;
/** A verdict needs this many checks, with the following share of them positive. */
const ENOUGH_LOOKS = 3;
const UNEVEN_LOOKS = 0.75;
/** The relative and absolute tolerance for equal distances. Prometheus aligns scrape timestamps within 2 ms. */
const TOLERANCE = 0.01;
const LEAST_TOLERANCE_MS = 10;
/** Two distances differ if their ratio is at least this. */
const LEAST_RATIO = 1.1;
/** The ratio must also be this far from a whole number, because a missed scrape doubles a distance. */
const LEAST_FRACTION = 0.05;

/** The three newest distances between the samples of a series, ms, the newest first. */
export type Distances = readonly [number, number, number];

/**
 * Collects evidence that two senders share a replica name. If they scrape at the same moments or one lags, many
 * samples are repeats without being retries. If they scrape at different offsets, as Prometheus does, short and long
 * distances alternate. A single sender with parallel queues shows neither, because each series stays in one queue.
 */
export class SharedTally {
  /** The number of samples received, excluding retries, and of repeats among them. */
  samples = 0;
  repeats = 0;
  #looks = 0;
  #unevenLooks = 0;
  #lookedAtMs = -Infinity;

  /** The number of checks that had enough series, and of positive checks among them. */
  get looks(): { readonly all: number; readonly uneven: number } {
    return { all: this.#looks, uneven: this.#unevenLooks };
  }

  isLookDue(timestampMs: number): boolean {
    return timestampMs - this.#lookedAtMs >= LOOK_INTERVAL_MS;
  }

  look(timestampMs: number, series: readonly Distances[]): void {
    this.#lookedAtMs = timestampMs;
    if (series.length < ENOUGH_SERIES) return;
    this.#looks++;
    if (series.filter(isUneven).length >= UNEVEN_SHARE * series.length) this.#unevenLooks++;
  }

  plus(later: SharedTally): SharedTally {
    const sum = new SharedTally();
    sum.samples = this.samples + later.samples;
    sum.repeats = this.repeats + later.repeats;
    sum.#looks = this.#looks + later.#looks;
    sum.#unevenLooks = this.#unevenLooks + later.#unevenLooks;
    return sum;
  }
}

export function isShared({ samples, repeats, looks }: SharedTally): boolean {
  if (samples >= ENOUGH_SAMPLES && repeats / samples >= REPEATED_SHARE) return true;
  return looks.all >= ENOUGH_LOOKS && looks.uneven >= UNEVEN_LOOKS * looks.all;
}

/** Checks whether two distances alternate in a way that missed scrapes cannot explain. */
function isUneven([newest, middle, oldest]: Distances): boolean {
  const toleranceMs = Math.max(LEAST_TOLERANCE_MS, TOLERANCE * (newest + middle));
  if (Math.abs(newest - oldest) > toleranceMs) return false;
  const ratio = Math.max(newest, middle) / Math.min(newest, middle);
  return ratio >= LEAST_RATIO && Math.abs(ratio - Math.round(ratio)) >= LEAST_FRACTION;
}
