export { isAlerting } from './alerting.ts';
export { perClusterSection, ruleFileKeys } from './file-keys.ts';
export type { RuleConfig, WithExternalUrl } from './rule-config.ts';
export { ruleSetKeys } from './set-keys.ts';
