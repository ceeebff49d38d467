// A planned group, as the stages run it: its name, its ticks, its rules and its leaves.

export {
  dependsOnOutput,
  dueRules,
  groupLabel,
  groupNameOf,
  hasAlertingRules,
  hasExactResults,
  hasLanePerCluster,
  hasRecordingRules,
  isEvaluation,
  lastEvaluation,
  lastTick,
  nameOf,
  nextTick,
  type PlannedGroup,
  type PlannedRule,
  primaryPartitionOf,
  rulesIdOf,
  usesHistory,
} from './plan/planned-group.ts';
export {
  type GroupName,
  isAlerting,
  isFor,
  isRecordedAs,
  type RecordedAs,
  ruleNameOf,
  storedNameOf,
} from './plan/rule.ts';
export { type ClusterLabels, type Leaf, longReachOf, reachOf } from './plan/program.ts';
export { hasSavedLeaves } from './plan/saved-leaves.ts';
export { originsAmong } from './plan/moved-rules.ts';
export { indexOf } from './evaluate/views.ts';
export { alertsOnAbsence } from './plan/concerns.ts';
export { CLUSTER, clusterLabelOf, withClusterLabels } from './plan/per-cluster.ts';
export { LOOKBACK_MS } from './plan/series-program.ts';
