export { optionsFromFlags } from './from-flags.ts';
export { ALERTS_TOPICS, type AlertsParts, createAlertsParts } from './parts.ts';
export { alertsReloadRoute } from './reload-route.ts';
export { type LabelDrops, optionsFromConfig } from './from-config.ts';
