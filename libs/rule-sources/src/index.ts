export { type StoredNames, withStoredName } from './config/stored-names.ts';
export { longestLookbackOf } from './files/lookback.ts';
export { externalOf, namesAfter, readRules, requireDestination, type RollupRules } from './files/read-rules.ts';
export {
  aggregatedAs,
  clusterLabelsOf,
  perClusterAsIn,
  perClusterSettings,
  readAggregations,
  readRuleGroups,
} from './files/rule-files.ts';
export { SetPlanner } from './planner/set-planner.ts';
export { RULE_SET_METRICS } from './sets/metrics.ts';
export { type LoadedSets, RuleSets } from './sets/rule-sets.ts';
export { hasAnyRules, hasRuleSets, isReloadedSetKey, mayBringLongWindows } from './sets/sources.ts';
export { StoredSets } from './sets/stored-sets.ts';
export type { Superseded } from './sets/superseded.ts';
export { type FilesVersion, filesVersionOf, withFilesVersion } from './versions/files-version.ts';
export { SharedFiles } from './versions/shared-files.ts';
