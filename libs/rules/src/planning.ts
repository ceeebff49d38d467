// From parsed rules to planned groups. A rule is split into leaves and the rest. A leaf is a subexpression that a
// source partition can compute from its own series, such as either side of `sum(rate(a[5m])) / sum(rate(b[5m]))`.

export type { RecordingRule, Refusal, RuleGroup } from './plan/rule.ts';
export { type Plan, planGroups, type PlanOptions, type RefusedRule } from './plan/plan-groups.ts';
export { withDuplicateLeaves } from './plan/duplicates.ts';
export type { RuleNode } from './plan/rule-graph.ts';

// What `tandem check rules` says about a plan.
export { adviseOnRules, MAY_COLLIDE } from './plan/advice.ts';
export { estimateCosts, type RuleCost } from './plan/cost.ts';

// For planners of groups that are not written in PromQL.
export type { Inputs, VectorProgram } from './plan/program.ts';
export { compileInstantSelector, type LateSample, type SeriesProgram } from './plan/series-program.ts';
