export { MAX_PAUSE_MS, rulePacker, unpackRules } from './packed-rules.ts';
export { forwardsRollups, hasRollups, hasRules, type RollupConfig, ruleConfigOf } from './rollup-config.ts';
export { federationSettings, rollupSettings } from './rollup-settings.ts';
export { RulesApi } from './rules-api.ts';
export { type StoreSource, storeSourceOf } from './store-source.ts';
export { tenantLabelling } from './tenant-labelling.ts';
