import { type Expression, metricOf, type Selector, type Span } from '@tandem/prometheus/promql';

import { type LabelChoice } from '../labels/grouping.ts';
import { type Leaf } from './leaf.ts';
import { mayRecord } from './may-record.ts';
import { type RecordedWindow } from './recorded-window.ts';
import { type RecordingRule, type RuleGroup } from './rule.ts';

/** A rule whose results others read, and those it may read itself. */
export interface RecordedBefore {
  readonly rule: RecordingRule;
  readonly before: Recorded;
}

/** Rules by the metric they record. */
export type Recorded = ReadonlyMap<string, readonly RecordedBefore[]>;

/** Where an expression is read. */
export interface Scope {
  /** The text it stands in. */
  readonly text: string;
  /**
   * What must come together in one place: elements whose chosen labels are the same. The more labels, the more places
   * share the work.
   */
  readonly placement: LabelChoice;
  /** The rules that are evaluated at the same time, and before. */
  readonly recorded: Recorded;
  /** The rule it belongs to. */
  readonly rule: RecordingRule;
  /** All rules of all files, each with its group. */
  readonly groupOf: ReadonlyMap<RecordingRule, RuleGroup>;
  /** Whether a stream aggregation records a metric: no rule sees that. */
  readonly isAggregated: (metric: string) => boolean;
  /** The longest window there is, with its offset, ms. */
  readonly maxWindowMs: number;
  /** Takes the windows that the expression looks back at. */
  readonly reads: Set<RecordedWindow>;
  /** What the group comes to. */
  readonly gathered: Gathered;
  /** What is computed where the series are for all groups, by its identity. */
  readonly allLeaves: Map<string, Leaf>;
}

/** What is found while the rules of a group are compiled. */
export interface Gathered {
  /** What is computed where the series are, by its identity. */
  readonly leaves: Map<string, Leaf>;
  /** What they look back at of what rules record, by identity; each behind those it is computed from. */
  readonly windows: Map<string, RecordedWindow>;
  /** The rules whose results they read. */
  readonly read: Set<RecordingRule>;
}

/** Nothing yet. */
export function gatherAnew(): Gathered {
  return { leaves: new Map(), windows: new Map(), read: new Set() };
}

/** Ends the reading of a rule that cannot be computed on the stream. */
export class PlanRefusal extends Error {
  readonly span: Span;

  constructor(reason: string, span: Span) {
    super(reason);
    this.span = span;
  }
}

/** Refuses a rule because of a part of its expression. */
export function refuse(reason: string, { span }: Pick<Expression, 'span'>): never {
  throw new PlanRefusal(reason, span);
}

/** The earlier rules whose results a selector may select. */
export function rulesReadBy(selector: Selector, { recorded }: Scope): readonly RecordedBefore[] {
  return (recorded.get(metricOf(selector) ?? '') ?? []).filter(({ rule }) => mayRecord(rule, selector.matchers));
}
