// A step of a subquery that fails for lack of memory is never made up for. A series takes its place, so that the
// history knows of the gap for as long as it would have kept the step (rollup's SPEC.md, "The memory budget").
import type { Label } from '@tandem/prometheus/series';
import { type Element, labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import type { RuleFailure } from './rule-failures.ts';

/** The name and the labels of such a series, which are stored. */
export const FAILED_STEP_METRIC = '__subquery_failed__';
const LABELS = {
  metric: '__tandem_step__',
  timeMs: '__tandem_step_at__',
  cluster: '__tandem_step_cluster__',
  label: '__tandem_step_label__',
};

export interface FailedStep {
  /** The name of the subquery's hidden rule. */
  readonly metric: string;
  /** Unix ms. */
  readonly timeMs: number;
  readonly cluster: string;
  /** The name of the label that grew, or the empty string. */
  readonly label: string;
}

/** Returns a series for each cluster whose shortage has made a step fail. */
export function seriesOfFailedStep(
  metric: string,
  timeMs: number,
  failures: readonly RuleFailure[],
): readonly Element[] {
  const grown = new Map<string, string>();
  for (const { cause } of failures) if (cause !== undefined) grown.set(cause.cluster, cause.label);
  return Array.from(grown, ([cluster, label]) => ({
    labels: [
      { name: METRIC_NAME, value: FAILED_STEP_METRIC },
      { name: LABELS.metric, value: metric },
      { name: LABELS.timeMs, value: String(timeMs) },
      { name: LABELS.cluster, value: cluster },
      { name: LABELS.label, value: label },
    ].filter(({ value }) => value !== ''),
    value: 1,
  }));
}

/** Returns the step for which a series stands, if it is such a series. */
export function failedStepOf(labels: readonly Label[]): FailedStep | undefined {
  if (labels[0]?.value !== FAILED_STEP_METRIC) return undefined;
  return {
    metric: labelValue(labels, LABELS.metric),
    timeMs: Number(labelValue(labels, LABELS.timeMs)),
    cluster: labelValue(labels, LABELS.cluster),
    label: labelValue(labels, LABELS.label),
  };
}
