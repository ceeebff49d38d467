export { createFederation, type Federation, type FederationOptions } from './federate/federation.ts';
export { type FederationSettings, type RollupSettings } from './settings.ts';
export { hasLongWindows } from './parts/long-windows.ts';
export { type SeriesLayout } from './parts/series-owner.ts';
export { ROLLUP_METRICS } from './metrics.ts';
export { createRollup, type RollupOptions, type RollupService } from './rollup.ts';
export { type GroupReport, type RuleReport } from './status/rules-report.ts';
export { ActiveRules, type RollupRules } from './active-rules.ts';
