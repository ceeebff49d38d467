import type { TandemCommand } from '../parsing/tandem-command.ts';

export function addCheckCommands(program: TandemCommand): void {
  const check = program.command('check').description('check files before they are used');
  check
    .command('config')
    .description('check the configuration from the file, flags and environment')
    .example('tandem check config tandem.yaml --print')
    .argument('[file]', 'the file to check (default: --config.file, or tandem.yaml)')
    .option('--print', 'print the effective configuration with secrets masked')
    .configured()
    .runs(async () => (await import('./config.ts')).checkConfig);
  addCheckAlerts(check);
  addCheckRules(check);
  addCheckStreamAggregation(check);
}

const CHECK_ALERTS_NOTE =
  'Prints the same report as "amtool check-config", and also warns about templates that fail for a sample ' +
  'group. With --route it prints the receivers an alert goes to, then each route it takes. With --render and ' +
  '--route it prints what those receivers would get. Nothing is sent.';

function addCheckAlerts(check: TandemCommand): void {
  check
    .command('alerts')
    .description('check alertmanager.yml files, test alert routing and preview notifications')
    .example(`tandem check alerts alertmanager.yml --route 'alertname=Down,job=node'`)
    .argument('<files...>', 'alertmanager.yml')
    .option('--route <labels>', "route an alert with these labels, such as 'alertname=Down,job=node'")
    .option('--verify <receivers>', 'with --route, exit with 1 unless these are the receivers, comma-separated')
    .option('--at <time>', 'with --route, the time as RFC 3339 or Unix seconds (default: now)')
    .option('--tree', 'draw the routing tree, or only the matching routes with --route')
    .option('--print', 'print the configuration with defaults filled in and secrets masked')
    .option('--render', 'print notifications for a sample group; exit with 1 if a template fails')
    .option('--receiver <name>', 'with --render, only this receiver')
    .option('--json', 'with --render, print JSON')
    .option('--enable-feature <name>', 'matcher syntax')
    .offering(['classic-mode', 'utf8-strict-mode'])
    .note(CHECK_ALERTS_NOTE)
    .runs(async () => (await import('./alerts.ts')).checkAlerts);
}

const CHECK_RULES_NOTE =
  'Accepts the same files as "promtool check rules", and exits with 1 if a file is invalid. With --lint-fatal, ' +
  'it exits with 3 if a rule has a warning or cannot be computed on the stream. All files are planned together. ' +
  'Costs are estimates for a rule on its own. Rules that read the same series share most of them.';

function addCheckRules(check: TandemCommand): void {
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
    .runs(async () => (await import('./rules.ts')).checkRules);
}

const CHECK_STREAM_AGGREGATION_NOTE =
  'Accepts the same files as "vmagent -dryRun", and exits with 1 if a file is invalid. With --lint-fatal, it ' +
  'exits with 3 if an entry cannot be computed on the stream.';

function addCheckStreamAggregation(check: TandemCommand): void {
  check
    .command('stream-aggregation')
    .description('check vmagent -remoteWrite.streamAggr.config files and report the output of each entry')
    .example('tandem check stream-aggregation aggregation.yml')
    .argument('<files...>', 'stream aggregation files')
    .option('--max-window <duration>', 'maximum time that samples are kept, as in rollup.max_window', '1h')
    .option('--lint-fatal', 'exit with 3 if an entry cannot be computed')
    .option('--json', 'print JSON')
    .note(CHECK_STREAM_AGGREGATION_NOTE)
    .runs(async () => (await import('./stream-aggregation.ts')).checkStreamAggregation);
}
