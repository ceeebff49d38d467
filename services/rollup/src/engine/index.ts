// The engine splits each rule into leaves and the rest. A leaf is a subexpression that a source partition can compute
// from its own series, such as either side of `sum(rate(a[5m])) / sum(rate(b[5m]))`. The source stage computes partial
// results for the leaves, and the merge stage combines them and computes the rest. See `Leaf` in plan/program.ts.

export { adviseOnRules } from './plan/advice.ts';
export { estimateCosts, type RuleCost } from './plan/cost.ts';
export { planGroups, type RefusedRule } from './plan/plan-groups.ts';
export { groupNameOf, type PlannedGroup, type PlannedRule } from './plan/planned-group.ts';
export { LOOKBACK_MS } from './plan/series-program.ts';
export { withDuplicateLeaves } from './plan/duplicates.ts';
export { type Leaf, longReachOf, reachOf } from './plan/program.ts';
export { type ClusterLabels, type RecordingRule, type Refusal, type RuleGroup, ruleNameOf } from './plan/rule.ts';
