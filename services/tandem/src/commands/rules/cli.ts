import { collect, type TandemCommand } from '../parsing/tandem-command.ts';

const TEST_NOTE =
  'Runs the files of "promtool test rules" on Tandem’s own engine, and exits with 1 if a test fails or a file is ' +
  'invalid. A test also fails if it is about a rule that cannot be computed on the stream.';

const BACKTEST_NOTE =
  'Only reads the log, beside the running services. The rules can read those in rollup.rule_files. It exits with 1 ' +
  'if the log has nothing for that time, or if a rule cannot be computed on the stream.';

const WHY_NOTE =
  'Shows the evaluations and values that made an alert pending and firing, the replicas that sent the samples, and ' +
  'who was told. If it did not fire, it names the step at which it stopped.';

export function addRulesCommands(program: TandemCommand): void {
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
  rules
    .command('why')
    .description('explain why an alert fired, or why it did not')
    .example(`tandem rules why TargetDown 'instance="a"' --at 20m`)
    .argument('<alert>', 'the name of an alerting rule')
    .argument('[labels...]', 'labels of the alert, from its rule or from a notification')
    .option('--at <time>', 'time ago, RFC 3339 or Unix seconds', 'now')
    .option('--tenant <tenant>', 'tenant of the alert (default: ingest.default_tenant)')
    .option('--json', 'print JSON')
    .note(WHY_NOTE)
    .configured()
    .runs(async () => (await import('./why.ts')).why);
}
