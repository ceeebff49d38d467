import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { type Label } from '@tandem/prometheus/series';

export type Value = number | FloatHistogram;

/** An element of an instant vector. Its labels are sorted by name. */
export interface Element {
  readonly labels: readonly Label[];
  readonly value: Value;
}

/** A rule's previous output, to which cumulative rules add. */
export interface LastRecorded {
  /** The series by label key. */
  readonly series: ReadonlyMap<string, Element>;
  /** Whether this output belongs to the current evaluation, which is being replayed. */
  readonly isNow: boolean;
}

/** An error that also fails the evaluation in Prometheus. The rule records nothing for that evaluation. */
export class EvaluationError extends Error {}
