import type { Grouping, Selector } from '@tandem/prometheus/promql';
import type { Relabeling } from '@tandem/prometheus/relabel';

/** The supported outputs, named as in VictoriaMetrics. */
export const OUTPUT_NAMES = [
  'avg',
  'count_samples',
  'count_series',
  'histogram_bucket',
  'increase',
  'increase_prometheus',
  'last',
  'max',
  'min',
  'quantiles',
  'rate_avg',
  'rate_sum',
  'stddev',
  'stdvar',
  'sum_samples',
  'sum_samples_total',
  'total',
  'total_prometheus',
  'unique_samples',
] as const;

export type OutputName = (typeof OUTPUT_NAMES)[number];

export interface AggregationOutput {
  readonly name: OutputName;
  /** The arguments of `quantiles`, from 0 to 1. */
  readonly phis: readonly number[];
}

/** The timing options of an aggregation. */
export interface AggregationWindow {
  readonly intervalMs: number;
  /** Only a series' newest sample in each such interval counts. Zero disables this. */
  readonly dedupIntervalMs: number;
  /** The time for which a series and its outputs outlive its last sample. */
  readonly stalenessIntervalMs: number;
  /**
   * A counter's first sample counts only once its tenant has been active this long. Until then the counter may be old.
   */
  readonly ignoreFirstSampleIntervalMs: number;
  /** Whether cumulative outputs leave out the samples that come after their evaluation. */
  readonly ignoresOldSamples: boolean;
}

/** An entry in a VictoriaMetrics stream aggregation file. */
export interface StreamAggregation {
  /** The display name. */
  readonly name: string;
  /** Identifies the entry within its file, regardless of its position. */
  readonly key: string;
  readonly file: string;
  /** The serialised entry, which changes whenever an option does. */
  readonly text: string;
  /** A series is selected if any selector matches, or if the list is empty. */
  readonly match: readonly Selector[];
  readonly window: AggregationWindow;
  /** The extra time that an evaluation waits for late samples. */
  readonly queryOffsetMs: number;
  readonly grouping: Grouping;
  readonly outputs: readonly AggregationOutput[];
  /** The text between the metric name and the output name. Without it, metrics keep their names. */
  readonly suffix?: string;
  readonly relabelInput?: Relabeling;
  readonly relabelOutput?: Relabeling;
}
