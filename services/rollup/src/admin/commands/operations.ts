import { CHECK, type Group, type Operation, operation } from '@tandem/admin/operation/operation';
import { required, takes } from '@tandem/admin/operation/parameters';

import type { RollupConfig } from '../../setup/rollup-config.ts';
import type { RollupHost } from './host.ts';

export const RULES: Group = { name: 'rules', summary: 'test rules, try them on the past, or ask why one fired' };

export const TEST = {
  files: takes.list('<files...>', 'test files'),
  patterns: takes.list('--run <regexp>', 'only the tests whose names match (repeatable)'),
};

export const BACKTEST = {
  files: takes.list('<files...>', 'rule files'),
  fromMs: takes.time('--from <time>', 'time ago, RFC 3339 or Unix seconds', '1h'),
  toMs: takes.time('--to <time>', 'end of the range, in the same forms', 'now'),
  tenant: takes.tenant('--tenant <tenant>', 'tenant whose samples to read (default: ingest.default_tenant)'),
  perCluster: takes.switch('--per-cluster', 'run the rules for each cluster, as rollup.per_cluster does'),
  listed: takes.count('--limit <count>', 'most alerts or series to list for each rule', '20'),
  maxBytes: takes.size('--max-memory <size>', 'stop if the process needs more', '1GiB'),
};

export const CHECK_RULES = {
  files: takes.list('<files...>', 'rule files'),
  intervalMs: takes.duration(
    '--evaluation-interval <duration>',
    'default group interval, as in rollup.evaluation_interval',
    '1m',
  ),
  maxWindowMs: takes.duration(
    '--max-window <duration>',
    'longest window that stays in memory, as in rollup.max_window',
    '1h',
  ),
  scrapeIntervalMs: takes.duration(
    '--scrape-interval <duration>',
    'time between the samples of a series, for the estimated costs',
    '15s',
  ),
  configFile: takes.text(
    '--config.file <file>',
    'configuration whose rollup.per_cluster applies (default: tandem.yaml)',
  ),
  perCluster: takes.switch('--per-cluster', 'check all rules as running for each cluster'),
  lintFatal: takes.switch('--lint-fatal', 'exit with 3 on warnings or unsupported rules'),
  alerting: takes.switch('--alerting', 'let --lint-fatal cover all problems of alerting rules'),
};

export const CHECK_AGGREGATION = {
  files: takes.list('<files...>', 'stream aggregation files'),
  maxWindowMs: takes.duration(
    '--max-window <duration>',
    'maximum time that samples are kept, as in rollup.max_window',
    '1h',
  ),
  lintFatal: takes.switch('--lint-fatal', 'exit with 3 if an entry cannot be computed'),
};

export const BACKFILL = {
  url: required(takes.text('--url <url>', 'base URL of the store, the part before /api/v1/query')),
  httpFile: takes.text(
    '--http.config.file <file>',
    'authentication, TLS and headers, with the keys of forward.targets',
  ),
  fromMs: takes.time('--from <time>', 'time ago such as 7d, RFC 3339 or Unix seconds (default: whole windows)'),
  tenant: takes.tenant('--tenant <tenant>', 'tenant to fill and to send (default: ingest.default_tenant)'),
  dropLabels: takes.list('--drop-label <name>', 'label that the store adds to series (repeatable)'),
  reevaluate: takes.switch('--reevaluate', 'compute recorded series from their rules, even where the store has them'),
  force: takes.switch('--force', 'go on although the store’s series have other labels than Tandem’s'),
  dryRun: takes.switch('--dry-run', 'check the store, print what would be read, and write nothing'),
};

export const SAVINGS = {
  files: takes.list('[files...]', 'rule files and Grafana dashboards, also as Kubernetes resources'),
  match: takes.list('--match <selector>', 'metric or selector to try (repeatable; default: the targets’ entries)'),
  without: takes.list(
    '--without <label>',
    'label that it drops, or without --match one that the proposal may drop (repeatable)',
  ),
  gauges: takes.choice('--gauges <operator>', 'how it combines gauges', ['sum', 'avg', 'min', 'max']),
  type: takes.choice('--type <type>', 'the type of its metrics', ['by-name', 'counter', 'gauge']),
  tenant: takes.tenant('--tenant <tenant>', 'count only this tenant'),
  cluster: takes.text('--cluster <cluster>', 'count only this cluster'),
  windowMs: takes.duration('--window <duration>', 'a series counts if it has a sample within this time', '5m'),
  limit: takes.count('--limit <count>', 'labels to list', '10'),
};

export const ROLLUP_OPERATIONS: readonly Operation<RollupConfig, RollupHost>[] = [
  operation({
    name: 'savings',
    summary: 'show what dropping labels would save, and which queries it would change',
    examples: [
      'tandem savings rules/*.yml dashboards/*.json',
      'tandem savings --match http_requests_total --without pod dashboards/*.json',
    ],
    note:
      'Only reads the log. With files, it proposes "aggregate" entries that change none of their queries, and that keep ' +
      'job and namespace. It knows nothing of other queries, nor of those in the templates of alerts. It exits with 1 ' +
      'if an entry has a problem or changes a query.',
    role: 'local',
    isConfigured: true,
    json: 'print JSON',
    parameters: SAVINGS,
    load: async () => (await import('./savings.ts')).runSavings,
  }),
  operation({
    name: 'backfill',
    summary: 'fill the long windows of rules from a Prometheus-compatible store',
    examples: ['tandem backfill --url=http://victoria:8428 --dry-run'],
    note:
      'A backfill works beside the running services, which use its samples without a restart. If it is interrupted, ' +
      'run the same command again: it resumes. It leaves out the last hour, so for new recording rules run it once ' +
      'more an hour after they have started.',
    role: 'local',
    isConfigured: true,
    json: 'print JSON, with RFC 3339 times',
    parameters: BACKFILL,
    load: async () => (await import('./backfill.ts')).runBackfill,
  }),
  operation({
    group: RULES,
    name: 'test',
    summary: 'run unit tests of recording and alerting rules',
    examples: ['tandem rules test alerts.test.yml'],
    note:
      'Runs the files of "promtool test rules" on Tandem’s own engine, and exits with 1 if a test fails or a file is ' +
      'invalid. A test also fails if it is about a rule that cannot be computed on the stream.',
    role: 'local',
    json: 'print JSON',
    parameters: TEST,
    load: async () => (await import('./test.ts')).testRules,
  }),
  operation({
    group: RULES,
    name: 'backtest',
    summary: 'show what rules would have recorded, and when their alerts would have fired',
    examples: ['tandem rules backtest alerts.yml --from 6h'],
    note:
      'Only reads the log, beside the running services. The rules can read those in rollup.rule_files. It exits with 1 ' +
      'if the log has nothing for that time, or if a rule cannot be computed on the stream.',
    role: 'local',
    isConfigured: true,
    json: 'print JSON, with annotations and the values over time',
    parameters: BACKTEST,
    load: async () => (await import('./backtest.ts')).backtest,
  }),
  operation({
    group: CHECK,
    name: 'rules',
    summary: 'check Prometheus rule files and report which rules can be computed on the stream',
    examples: ['tandem check rules rules.yml --lint-fatal'],
    note:
      'Accepts the same files as "promtool check rules", and exits with 1 if a file is invalid. With --lint-fatal, ' +
      'it exits with 3 if a rule has a warning or cannot be computed on the stream. All files are planned together. ' +
      'Costs are estimates for a rule on its own. Rules that read the same series share most of them.',
    role: 'local',
    json: 'print JSON',
    parameters: CHECK_RULES,
    load: async () => (await import('./check-rules.ts')).checkRules,
  }),
  operation({
    group: CHECK,
    name: 'stream-aggregation',
    summary: 'check vmagent -remoteWrite.streamAggr.config files and report the output of each entry',
    examples: ['tandem check stream-aggregation aggregation.yml'],
    note:
      'Accepts the same files as "vmagent -dryRun", and exits with 1 if a file is invalid. With --lint-fatal, it ' +
      'exits with 3 if an entry cannot be computed on the stream.',
    role: 'local',
    json: 'print JSON',
    parameters: CHECK_AGGREGATION,
    load: async () => (await import('./check-stream-aggregation.ts')).checkStreamAggregation,
  }),
];

export type { RollupHost };
