export { distribute, failingIn } from './distribute.ts';
export { evaluateRules, partitionerOf, type RuleOutcome, type TickOutcome } from './merge-stage.ts';
export { RecordedHistory } from './recorded-history.ts';
export { RecordedSeries } from './recorded-series.ts';
export { RuleFailures } from './rule-failures.ts';
export { SourceStage, UNSELECTED } from './source-stage.ts';
export { dueLeaves, partialsOf } from './step-partials.ts';
export { TenantWindows } from './tenant-windows.ts';
export type { Fill } from './withheld.ts';
