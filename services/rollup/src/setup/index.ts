export { federationSettings, longestLookbackOf, readRules, rollupSettings } from './rollup-settings.ts';
export { forwardsRollups, hasRollups, hasRuleSets, type RollupConfig } from './rollup-config.ts';
export { clusterLabelsOf, perClusterAsIn, type RuleConfig, ruleConfigOf } from './rule-files.ts';
export { rulePacker, unpackRules } from './packed-rules.ts';
export { tenantLabelling } from './tenant-labelling.ts';
export { type StoreSource, storeSourceOf } from './store-source.ts';
export { RulesApi } from './rules-api.ts';
export { SetPlanner } from './set-planner.ts';
