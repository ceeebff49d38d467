import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { type Label } from '@tandem/prometheus/series';

export interface HeldSample {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: number | FloatHistogram | 'stale';
}

const NONE: readonly HeldSample[] = [];

/**
 * A series with its newest sample. If a sender's clock is ahead, samples from the future are held back until their
 * time.
 */
export class HeldSeries {
  readonly metric: string;
  /** The labels sorted by name, without the metric name. */
  readonly labels: readonly Label[];
  #newest: HeldSample | undefined;
  /** Future samples, oldest first. */
  #coming = NONE;

  constructor(metric: string, labels: readonly Label[]) {
    this.metric = metric;
    this.labels = labels;
  }

  /** The time of the last sample, including future ones. */
  get lastMs(): number {
    return (this.#coming.at(-1) ?? this.#newest)?.timeMs ?? -Infinity;
  }

  /** Adds a sample, but ignores it unless it is newer than the current one. */
  add(sample: HeldSample, nowMs: number): void {
    const newestMs = this.at(nowMs)?.timeMs ?? -Infinity;
    if (sample.timeMs > nowMs) {
      const others = this.#coming.filter(({ timeMs }) => timeMs !== sample.timeMs);
      this.#coming = [...others, sample].sort((a, b) => a.timeMs - b.timeMs);
    } else if (sample.timeMs > newestMs) this.#newest = sample;
  }

  /** Returns the newest sample that is not in the future. */
  at(nowMs: number): HeldSample | undefined {
    if (this.#coming.length > 0) {
      this.#newest = this.#coming.findLast(({ timeMs }) => timeMs <= nowMs) ?? this.#newest;
      this.#coming = this.#coming.filter(({ timeMs }) => timeMs > nowMs);
    }
    return this.#newest;
  }
}
