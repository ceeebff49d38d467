import { collect, type TandemCommand } from '@tandem/admin/command/tandem-command';

import type { RollupConfig } from '../../setup/rollup-config.ts';

const TEST_NOTE =
  'Runs the files of "promtool test rules" on Tandem’s own engine, and exits with 1 if a test fails or a file is ' +
  'invalid. A test also fails if it is about a rule that cannot be computed on the stream.';

const BACKTEST_NOTE =
  'Only reads the log, beside the running services. The rules can read those in rollup.rule_files. It exits with 1 ' +
  'if the log has nothing for that time, or if a rule cannot be computed on the stream.';

export function addRulesCommands<Config extends RollupConfig>(program: TandemCommand<Config>): TandemCommand<Config> {
  const rules = program.command('rules').description('test rules, try them on the past, or ask why one fired');
  rules
    .command('test')
    .description('run unit tests of recording and alerting rules')
    .example('tandem rules test alerts.test.yml')
    .argument('<files...>', 'test files')
    .option('--run <regexp>', 'only the tests whose names match (repeatable)', collect)
    .option('--json', 'print JSON')
    .note(TEST_NOTE)
    .runs(async () => (await import('./test.ts')).testRules);
  rules
    .command('backtest')
    .description('show what rules would have recorded, and when their alerts would have fired')
    .example('tandem rules backtest alerts.yml --from 6h')
    .argument('<files...>', 'rule files')
    .option('--from <time>', 'time ago, RFC 3339 or Unix seconds', '1h')
    .option('--to <time>', 'end of the range, in the same forms', 'now')
    .option('--tenant <tenant>', 'tenant whose samples to read (default: ingest.default_tenant)')
    .option('--per-cluster', 'run the rules for each cluster, as rollup.per_cluster does')
    .option('--limit <count>', 'most alerts or series to list for each rule', '20')
    .option('--max-memory <size>', 'stop if the process needs more', '1GiB')
    .option('--json', 'print JSON, with annotations and the values over time')
    .note(BACKTEST_NOTE)
    .configured()
    .runs(async () => (await import('./backtest.ts')).backtest);
  return rules;
}

const CHECK_RULES_NOTE =
  'Accepts the same files as "promtool check rules", and exits with 1 if a file is invalid. With --lint-fatal, ' +
  'it exits with 3 if a rule has a warning or cannot be computed on the stream. All files are planned together. ' +
  'Costs are estimates for a rule on its own. Rules that read the same series share most of them.';

export function addCheckRules(check: TandemCommand<RollupConfig>): void {
  check
    .command('rules')
    .description('check Prometheus rule files and report which rules can be computed on the stream')
    .example('tandem check rules rules.yml --lint-fatal')
    .argument('<files...>', 'rule files')
    .option('--evaluation-interval <duration>', 'default group interval, as in rollup.evaluation_interval', '1m')
    .option('--max-window <duration>', 'longest window that stays in memory, as in rollup.max_window', '1h')
    .option('--scrape-interval <duration>', 'time between the samples of a series, for the estimated costs', '15s')
    .option('--config.file <file>', 'configuration whose rollup.per_cluster applies (default: tandem.yaml)')
    .option('--per-cluster', 'check all rules as running for each cluster')
    .option('--lint-fatal', 'exit with 3 on warnings or unsupported rules')
    .option('--alerting', 'let --lint-fatal cover alerting rules too')
    .option('--json', 'print JSON')
    .note(CHECK_RULES_NOTE)
    .runs(async () => (await import('./check-rules.ts')).checkRules);
}

const CHECK_STREAM_AGGREGATION_NOTE =
  'Accepts the same files as "vmagent -dryRun", and exits with 1 if a file is invalid. With --lint-fatal, it ' +
  'exits with 3 if an entry cannot be computed on the stream.';

export function addCheckStreamAggregation(check: TandemCommand): void {
  check
    .command('stream-aggregation')
    .description('check vmagent -remoteWrite.streamAggr.config files and report the output of each entry')
    .example('tandem check stream-aggregation aggregation.yml')
    .argument('<files...>', 'stream aggregation files')
    .option('--max-window <duration>', 'maximum time that samples are kept, as in rollup.max_window', '1h')
    .option('--lint-fatal', 'exit with 3 if an entry cannot be computed')
    .option('--json', 'print JSON')
    .note(CHECK_STREAM_AGGREGATION_NOTE)
    .runs(async () => (await import('./check-stream-aggregation.ts')).checkStreamAggregation);
}
