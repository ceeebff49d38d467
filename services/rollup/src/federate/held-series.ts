import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { type Label } from '@tandem/prometheus/series';

/** What a series was at a time. */
export interface HeldSample {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: number | FloatHistogram | 'stale';
}

const NONE: readonly HeldSample[] = [];

/**
 * A series with its newest sample. Samples whose time has not come, because a sender's clock is ahead, wait until then: the
 * one before them is the newest so long.
 */
export class HeldSeries {
  readonly metric: string;
  /** Without the metric's name, in the order of their names. */
  readonly labels: readonly Label[];
  #newest: HeldSample | undefined;
  /** Oldest first. */
  #coming = NONE;

  constructor(metric: string, labels: readonly Label[]) {
    this.metric = metric;
    this.labels = labels;
  }

  /** Time of the last sample, come or coming. */
  get lastMs(): number {
    return (this.#coming.at(-1) ?? this.#newest)?.timeMs ?? -Infinity;
  }

  /** Takes a sample; one that is not newer than the newest changes nothing. */
  add(sample: HeldSample, nowMs: number): void {
    const newestMs = this.at(nowMs)?.timeMs ?? -Infinity;
    if (sample.timeMs > nowMs) {
      const others = this.#coming.filter(({ timeMs }) => timeMs !== sample.timeMs);
      this.#coming = [...others, sample].sort((a, b) => a.timeMs - b.timeMs);
    } else if (sample.timeMs > newestMs) this.#newest = sample;
  }

  /** The newest sample now. */
  at(nowMs: number): HeldSample | undefined {
    if (this.#coming.length > 0) {
      this.#newest = this.#coming.findLast(({ timeMs }) => timeMs <= nowMs) ?? this.#newest;
      this.#coming = this.#coming.filter(({ timeMs }) => timeMs > nowMs);
    }
    return this.#newest;
  }
}
