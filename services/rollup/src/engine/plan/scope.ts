import { type Expression, metricOf, type Selector, type Span } from '@tandem/prometheus/promql';

import type { LabelFilter } from '../labels/grouping.ts';
import type { Leaf, RecordedWindow } from './program.ts';
import { mayRecord, type RecordingRule, type RuleGroup } from './rule.ts';

/** An earlier rule, together with the rules that it may read in turn. */
export interface EarlierRule {
  readonly rule: RecordingRule;
  readonly before: RulesByMetric;
}

/** Rules by the metric they record. */
export type RulesByMetric = ReadonlyMap<string, readonly EarlierRule[]>;

/** The context in which an expression is compiled. */
export interface Scope {
  /** The source text of the enclosing expression. */
  readonly text: string;
  /** Elements that agree on these labels must go to the same merge partition. More labels spread the work wider. */
  readonly partitionBy: LabelFilter;
  /** The earlier rules that are evaluated at the same time. */
  readonly recorded: RulesByMetric;
  /** The rule being compiled. */
  readonly rule: RecordingRule;
  /** All rules of all files, each with its group. */
  readonly groupOf: ReadonlyMap<RecordingRule, RuleGroup>;
  /** Whether a stream aggregation records a metric. Rules cannot read such metrics. */
  readonly isAggregated: (metric: string) => boolean;
  /** The maximum range plus offset. */
  readonly maxWindowMs: number;
  /** Collects the windows that the expression reads. */
  readonly reads: Set<RecordedWindow>;
  readonly dependencies: Dependencies;
  /** The leaves of all groups, by id. */
  readonly allLeaves: Map<string, Leaf>;
}

/** The dependencies collected while compiling a group's rules. */
export interface Dependencies {
  /** The source stage's leaves, by id. */
  readonly leaves: Map<string, Leaf>;
  /** The windows over recorded metrics, by id and in dependency order. */
  readonly windows: Map<string, RecordedWindow>;
  /** The rules whose output the group reads. */
  readonly read: Set<RecordingRule>;
}

/** Aborts the compilation of a rule that cannot be computed on the stream. */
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
export function rulesReadBy(selector: Selector, { recorded }: Scope): readonly EarlierRule[] {
  return (recorded.get(metricOf(selector) ?? '') ?? []).filter(({ rule }) => mayRecord(rule, selector.matchers));
}
