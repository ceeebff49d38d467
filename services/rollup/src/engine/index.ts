export { adviseOnRules, type Advice } from './advice/advise-on-rules.ts';
export { type GroupPart, type Part } from './aggregate/part.ts';
export { labelsKey } from './labels/grouping.ts';
export { isSelected } from './labels/is-selected.ts';
export {
  evaluateRules,
  noteRecorded,
  type EvaluationPlace,
  type PartsByLeaf,
  type RuleOutcome,
} from './merge/merge-stage.ts';
export {
  PendingEvaluations,
  type CompleteEvaluation,
  type Patience,
  type Progress,
  type RecordedBefore,
  type SourceParts,
} from './merge/pending-evaluations.ts';
export { HOME, placeOf } from './merge/place.ts';
export { RecordedPast, type RecordedSample } from './merge/recorded-past.ts';
export { type Leaf, reachOf, windowTooLong } from './plan/leaf.ts';
export {
  groupNameOf,
  planGroups,
  type Plan,
  type PlannedGroup,
  type PlannedRule,
  type RefusedRule,
} from './plan/plan-groups.ts';
export { type RecordedWindow } from './plan/recorded-window.ts';
export { type RecordingRule, type Refusal, type RuleGroup } from './plan/rule.ts';
export { chainRelabelings, createRelabeling, type Relabeling } from './relabel/create-relabeling.ts';
export { RELABEL_ACTIONS, type RelabelAction, type RelabelRule } from './relabel/relabel-rule.ts';
export { type GivenBefore } from './source/schedule.ts';
export { SourceEvaluator, type SourceEvaluation } from './source/source-evaluator.ts';
export { SourceStage, UNSELECTED, type LeafParts } from './source/source-stage.ts';
export { planAggregation } from './stream-aggregation/plan-aggregation.ts';
export {
  type AggregationOutput,
  type AggregationWindow,
  OUTPUT_NAMES,
  type OutputName,
  type StreamAggregation,
} from './stream-aggregation/stream-aggregation.ts';
export { type Element, type LastRecorded, type Value } from './value.ts';
