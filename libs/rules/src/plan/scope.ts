import type { LabelFilter } from '@tandem/promql';
import type { Expression, Span } from '@tandem/promql/syntax';

import type { Leaf } from './program.ts';
import type { RuleGraph, RuleNode } from './rule-graph.ts';

/** The context in which an expression is compiled. */
export interface Scope {
  /** The rule to whose text the spans refer. */
  readonly node: RuleNode;
  /** Elements that agree on these labels must go to the same merge partition. More labels spread the work wider. */
  readonly partitionBy: LabelFilter;
  /** The rules that are inlined need those labels narrowed to these. Leaves that lack all others stay as they are. */
  readonly narrowedTo?: LabelFilter;
  /** Whether the group's primary evaluates all of the rule, including the rules that are inlined into it. */
  readonly isOnPrimary: boolean;
  readonly graph: RuleGraph;
  /** Whether a stream aggregation records a metric. Rules cannot read such metrics. */
  readonly isAggregated: (metric: string) => boolean;
  /** The longest range plus offset whose samples stay in memory. */
  readonly maxWindowMs: number;
  /** Why longer windows are refused, if they are. */
  readonly longWindowProblem?: string | undefined;
  /** Whether other rules, which are planned apart, may write alerts into the same history. */
  readonly hasOtherAlerts?: boolean | undefined;
  readonly dependencies: Dependencies;
}

/** The dependencies collected while compiling a rule. */
export interface Dependencies {
  /** The source stage's leaves, by id. */
  readonly leaves: Map<string, Leaf>;
  /** The leaves over recorded series, by id. */
  readonly historyLeaves: Map<string, Leaf>;
  /** The rules whose expressions have become part of this one. */
  readonly inlined: Set<RuleNode>;
  /** What each constant may be partitioned by. It is on the primary, so the labels that it is given cannot count. */
  readonly constants: LabelFilter[];
  /** What the results of each inlined rule may be partitioned by. */
  readonly narrowings: LabelFilter[];
}

export function emptyDependencies(): Dependencies {
  return { leaves: new Map(), historyLeaves: new Map(), inlined: new Set(), constants: [], narrowings: [] };
}

/** Aborts the compilation of a rule that cannot be computed on the stream. */
export class PlanRefusal extends Error {
  readonly span: Span;

  constructor(reason: string, span: Span) {
    super(reason);
    this.span = span;
  }
}

/** Refuses a rule because of a part of its expression. The reason says what to do instead. */
export function refuse(reason: string, { span }: Pick<Expression, 'span'>): never {
  throw new PlanRefusal(reason, span);
}

/** The remedy if a rule cannot be rewritten. */
export const LEAVE_TO_PROMETHEUS = 'evaluate this rule in a Prometheus';
