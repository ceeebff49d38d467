import { CHECK, type Group, type Operation, operation } from '@tandem/admin/operation/operation';
import type { RollupConfig } from '@tandem/rollup/setup';

import type { RollupHost } from './host.ts';
import { BACKFILL, BACKTEST, CHECK_AGGREGATION, CHECK_RULES, SAVINGS, TEST } from './parameters.ts';

export const RULES: Group = { name: 'rules', summary: 'test rules, try them on the past, or ask why one fired' };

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
