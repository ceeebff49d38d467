export { type Alert, alertBy, type RuleAlerts, type Snapshot, stateOf } from './alert.ts';
export { alertingRuleOf } from './alerting-rule.ts';
export { GroupAlerts, NOTHING_EXTERNAL } from './group-alerts.ts';
export { continues, Heirs, isIn, type PlacedAlert } from './heirs.ts';
export { laneOfSnapshot, splitSnapshot } from './lane-snapshots.ts';
export { MISSING_CLUSTERS } from './missing-clusters.ts';
export { RESOLVED_RETENTION_MS } from './next-alerts.ts';
export type { Sureness } from './sure-results.ts';
export type { External } from '../templates/data.ts';
