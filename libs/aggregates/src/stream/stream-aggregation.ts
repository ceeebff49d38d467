import type { Relabeling } from '@tandem/prometheus/relabel';
import type { Grouping, Selector } from '@tandem/promql/syntax';

import type { AggregationWindow, OutputName } from './outputs.ts';

export interface AggregationOutput {
  readonly name: OutputName;
  /** The arguments of `quantiles`, from 0 to 1. */
  readonly phis: readonly number[];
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
  readonly relabelInput: Relabeling | undefined;
  readonly relabelOutput: Relabeling | undefined;
}
