export { CHECKPOINT_HEADERS } from './checkpoint/headers.ts';
export { createFederation, type Federation, type FederationOptions } from './federate/federation.ts';
export { hasLongWindows } from './long-windows/long-windows.ts';
export type { SeriesLayout } from './long-windows/series-owner.ts';
export { ROLLUP_METRICS } from './metrics.ts';
export type { StoreFill } from './past/store-filler.ts';
export { createRollup, type RollupOptions, type RollupService } from './rollup.ts';
export type { RollupSettings } from './settings.ts';
export { ActiveRules } from './versions/active-rules.ts';
