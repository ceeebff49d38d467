export { type Running, RunningRules, runningRulesOf } from './rules/running-rules.ts';
export { rulesHandlers } from './console/handlers.ts';
export { admitToTenant } from './console/tenant-access.ts';
export {
  type LogCall,
  logServer,
  remoteLog,
  type Task,
  type Tasks,
  type ToChild,
  type ToParent,
} from './rules/trial-messages.ts';
export { type ReplayRequest, replayRules } from './rules/replay-rules.ts';
export { type TrialRequest, tryRules } from './rules/try-rules.ts';
export { type BacktestLimits, type BacktestSettings, backtestSettings, roundedValue } from './rules/backtest.ts';
export { episodeOf, type RuleRuns } from './rules/rule-runs.ts';
export { rulesReport } from './commands/check-rules.ts';
export { type CheckedRule, checkRuleFiles, parseRuleFile } from './check/rules.ts';
export { runApart } from './rules/run-apart.ts';
