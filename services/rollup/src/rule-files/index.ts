export { prometheusOffsetOf } from './prometheus-offset.ts';
export { readRuleFile, type AlertingRule, type RuleDefaults, type RuleFileOutcome } from './read-rule-file.ts';
export {
  readStreamAggregation,
  type ReadAggregation,
  type StreamAggregationOptions,
  type StreamAggregationOutcome,
} from './stream-aggregation/read-stream-aggregation.ts';
