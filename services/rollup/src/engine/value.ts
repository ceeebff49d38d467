import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { type Label } from '@tandem/prometheus/series';

/** What a series has at a time: a number, or a native histogram. */
export type Value = number | FloatHistogram;

/** A series at the time of an evaluation; its labels are in the order of their names. */
export interface Element {
  readonly labels: readonly Label[];
  readonly value: Value;
}

/** What a rule recorded last: those that add up go on from there. */
export interface LastRecorded {
  /** By the text of their labels. */
  readonly series: ReadonlyMap<string, Element>;
  /** Whether that is the evaluation at hand, which is computed once more. */
  readonly isNow: boolean;
}

/** An evaluation that Prometheus ends with an error: the rule gives nothing this time. */
export class EvaluationError extends Error {}
