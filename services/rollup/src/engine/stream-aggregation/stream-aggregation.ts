import { type Grouping, type Selector } from '@tandem/prometheus/promql';

import { type Relabeling } from '../relabel/create-relabeling.ts';

/** What may be made of the samples of a window, under the names of VictoriaMetrics. */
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

/** See {@link OUTPUT_NAMES}. */
export type OutputName = (typeof OUTPUT_NAMES)[number];

/** One output of an aggregation. */
export interface AggregationOutput {
  readonly name: OutputName;
  /** Of `quantiles`: from 0 to 1. */
  readonly phis: readonly number[];
}

/** How samples become those of a window. All durations are in ms. */
export interface AggregationWindow {
  readonly intervalMs: number;
  /** Of each series the newest sample in so long counts; 0: all do. */
  readonly dedupIntervalMs: number;
  /** How long a series, and what was made of it, is still known when nothing comes. */
  readonly stalenessIntervalMs: number;
  /** The first sample of a counter counts where its tenant has been heard for so long: else it may be an old one. */
  readonly ignoreFirstSampleIntervalMs: number;
}

/** An entry of a stream aggregation of VictoriaMetrics. */
export interface StreamAggregation {
  /** What it is called, for people. */
  readonly name: string;
  /** What tells it from others in its file, wherever it stands there. */
  readonly key: string;
  readonly file: string;
  /** All that it says, in one text: another one where anything is changed. */
  readonly text: string;
  /** Any of them selects a series; none: all series are selected. */
  readonly match: readonly Selector[];
  readonly window: AggregationWindow;
  /** How much longer an evaluation waits for late samples, ms. */
  readonly queryOffsetMs: number;
  readonly grouping: Grouping;
  readonly outputs: readonly AggregationOutput[];
  /** Put behind metric names, before the name of the output; absent: metrics keep their names. */
  readonly suffix?: string;
  readonly relabelInput?: Relabeling;
  readonly relabelOutput?: Relabeling;
}
