export type { ClusterTimes } from './leaf-state.ts';
export { evaluateRules, partitionerOf, type RuleOutcome, type TickOutcome } from './merge-stage.ts';
export { RecordedHistory } from './recorded-history.ts';
export { RecordedSeries } from './recorded-series.ts';
export { RuleFailures } from './rule-failures.ts';
export { SourceStage, UNSELECTED } from './source-stage.ts';
export { TenantWindows } from './tenant-windows.ts';
export { indexOf, indexOfFailures, type View } from './views.ts';
export type { Fill } from './withheld.ts';
