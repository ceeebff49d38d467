import { type Expression, type Span } from '@tandem/prometheus/promql';
import { type Label } from '@tandem/prometheus/series';

/** The name and labels that a rule gives its output. */
export interface RecordedAs {
  /** The metric name. If it is empty, series keep their own names. */
  readonly record: string;
  /** Labels that are set on every result, overriding existing ones. */
  readonly labels: readonly Label[];
}

/** A recording rule with its parsed and type-checked expression. */
export interface RecordingRule extends RecordedAs {
  /** The source text of the expression, to which spans refer. */
  readonly text: string;
  readonly expression: Expression;
  /** The 1-based line where the expression starts. */
  readonly line: number;
}

/** The identity and schedule of a rule group. */
export interface GroupSettings {
  /** The name and file together identify the group. */
  readonly name: string;
  readonly file: string;
  readonly intervalMs: number;
  /** The delay of each evaluation after a multiple of the interval. */
  readonly evaluationOffsetMs: number;
  /** Prometheus' `query_offset`, the extra time that an evaluation waits for late samples. */
  readonly queryOffsetMs: number;
  /** The maximum number of series per rule. Zero or less means no limit. */
  readonly limit: number;
}

/** Rules that are evaluated together, in their order. */
export interface RuleGroup extends GroupSettings {
  readonly rules: readonly RecordingRule[];
}

/** The reason a rule cannot be computed on the stream. */
export interface Refusal {
  readonly reason: string;
  readonly span: Span;
}
