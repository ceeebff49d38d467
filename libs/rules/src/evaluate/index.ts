// The bare engine, for tools that run rules without a log. It is outside the memory budget.
export { evaluateRules, type RuleOutcome } from './merge-stage.ts';
export { RecordedSeries } from './recorded-series.ts';
export { SourceStage, UNSELECTED } from './source-stage.ts';
export { onTime } from './views.ts';
