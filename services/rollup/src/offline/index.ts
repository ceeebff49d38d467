export { runUnitTest, type TestFailure } from './unit-tests/run-test.ts';
export { readTestFile } from './unit-tests/test-file.ts';
export { backtestLog, type BacktestReport } from './backtest/backtest-log.ts';
export { type TestedRule } from './backtest/backtest.ts';
export { type Episode } from './backtest/rule-history.ts';
export { RuleRunner, type Tick } from './rule-runner.ts';
