export { refuserOf } from './check-rules.ts';
export { prometheusOffsetOf } from './prometheus-offset.ts';
export { readRuleFile, type RuleDefaults } from './read-rule-file.ts';
