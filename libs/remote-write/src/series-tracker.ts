import type { HistogramMessage } from '@tandem/prometheus/histogram';
import type { SampleList } from '@tandem/prometheus/series';

/** Tracks the newest sample of each series. `SeriesTable` implements it. */
export interface SeriesTracker {
  /**
   * Returns true if the sample is newer than its series' latest. `high` and `low` are the signed halves of the
   * fingerprint, and `item` is only valid during the call.
   */
  advance(high: number, low: number, timestampMs: number, item: ItemView): boolean;
  /**
   * An optional, faster batch form of {@link advance} for trackers that need no `ItemView`. The list is only valid
   * during the call.
   *
   * @param drop must be called in ascending order with the index of each sample to drop
   */
  readonly advanceAll?: ((samples: SampleList, drop: (index: number) => void) => void) | undefined;
}

/** A lazy view of the current sample or native histogram. The same object is reused between calls. */
export interface ItemView {
  /** A float sample's value or a native histogram's count. It is NaN for a stale marker. */
  readonly value: number;
  /** True for a stale marker, which a native histogram carries in its sum. */
  readonly stale: boolean;
  /** It is absent for a float sample, and is decoded at each use. */
  readonly histogram: HistogramMessage | undefined;
  /**
   * True if the value only grows until it resets. A native histogram is monotonic unless its reset hint is GAUGE.
   *
   * For floats, the 2.0 metadata type decides. Counters and histograms are monotonic, while gauges, gauge histograms,
   * infos and state sets are not. For summaries, unknown types and 1.0, the name must end in `_total`, `_count`,
   * `_sum` or `_bucket`, as for PromQL's annotation "metric might not be a counter".
   *
   * Negative observations can decrease a `_sum`. OpenMetrics and Prometheus' advice on histograms treat that as an
   * exception, and a sum as a counter otherwise.
   */
  readonly monotonic: boolean;
}

/** Keeps either the samples at the given indexes or all the others. */
export class SampleIndexFilter implements SeriesTracker {
  readonly #keep: boolean;
  readonly #indexes: readonly number[];
  #seen = 0;
  #next = 0;

  /**
   * @param keep whether the listed samples are kept
   * @param indexes zero-based sample indexes in request order, ascending
   */
  constructor(keep: boolean, indexes: readonly number[]) {
    this.#keep = keep;
    this.#indexes = indexes;
  }

  /** Returns a filter of the same samples that starts at the first. */
  restarted(): SampleIndexFilter {
    return new SampleIndexFilter(this.#keep, this.#indexes);
  }

  advance(): boolean {
    if (this.#indexes[this.#next] !== this.#seen++) return !this.#keep;
    this.#next++;
    return this.#keep;
  }
}
