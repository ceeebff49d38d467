import { type Expression, type Span } from '@tandem/prometheus/promql';
import { type Label } from '@tandem/prometheus/series';

/** How a rule names what it records. */
export interface RecordedAs {
  /** The metric it records; empty: series keep the names they have. */
  readonly record: string;
  /** Put onto every series it records, over labels of the same name. */
  readonly labels: readonly Label[];
}

/** A recording rule, its expression read and of the right types. */
export interface RecordingRule extends RecordedAs {
  /** The expression as it was written: places of a refusal are in it. */
  readonly text: string;
  readonly expression: Expression;
  /** Where its expression begins in the file, from 1. */
  readonly line: number;
}

/** What tells a group of rules from others, and when it is evaluated. */
export interface GroupSettings {
  /** Its name and file: what tells it from others. */
  readonly name: string;
  readonly file: string;
  readonly intervalMs: number;
  /** How long after each multiple of the interval it is evaluated, ms. */
  readonly evaluationOffsetMs: number;
  /** Prometheus' `query_offset`: how much longer an evaluation waits for late samples. */
  readonly queryOffsetMs: number;
  /** Series a rule may record at most; 0 or less: any number. */
  readonly limit: number;
}

/** Rules that are evaluated together, in their order. */
export interface RuleGroup extends GroupSettings {
  readonly rules: readonly RecordingRule[];
}

/** Why a rule cannot be computed on the stream. */
export interface Refusal {
  readonly reason: string;
  readonly span: Span;
}
