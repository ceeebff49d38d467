export { alertingRuleOf } from '../alerting/evaluation/alerting-rule.ts';
export { prometheusOffsetOf } from './prometheus-offset.ts';
export { readRuleFile, type RuleDefaults, type RuleFileOutcome } from './read-rule-file.ts';
