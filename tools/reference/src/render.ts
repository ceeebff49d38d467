import {
  CLUSTER_METRICS,
  CONFIGURATION_METRICS,
  DISPATCHER_METRICS,
  HTTP_METRICS,
  IMPORT_METRICS,
  INTAKE_METRICS,
  HISTORY_METRICS,
  NFLOG_METRICS,
  NOTIFICATION_METRICS,
  SILENCE_METRICS,
} from '@tandem/alerts';
import { DEDUP_METRICS } from '@tandem/dedup';
import { FORWARD_METRICS } from '@tandem/forward';
import { INGEST_METRICS } from '@tandem/ingest';
import { NOTIFIER_METRICS } from '@tandem/notifier';
import { ROLLUP_METRICS } from '@tandem/rollup';
import { RULE_SET_METRICS } from '@tandem/rule-sources';
import { ERROR_CATALOGUE } from '@tandem/runtime/errors';
import { RELOAD_METRICS, TASK_METRICS } from '@tandem/runtime/lifecycle';
import { OVER_BUDGET_METRICS } from '@tandem/runtime/memory';
import { SECRET_METRICS } from '@tandem/runtime/secret-files';
import { SERVER_METRICS } from '@tandem/runtime/server';
import { BUILD_METRICS, type MetricDefinitions } from '@tandem/runtime/telemetry';
import {
  ALERT_FLAGS,
  AUDIT_METRICS,
  commandPath,
  commandTree,
  createProgram,
  type Flag,
  BODY_METRICS,
  LOG_METRICS,
  MOST_USED,
  OPERATIONS,
  routeName,
  REFUSED_FILE_METRICS,
  SPACE_METRICS,
  MEMORY_METRICS,
  THREAD_METRICS,
} from '@tandem/tandem';

import { configPage } from './config-page.ts';
import { httpPage } from './http-page.ts';
import { code, type Page, page, table } from './markdown.ts';
import { topicsPage } from './topics-page.ts';

/** Generates the pages of `docs/reference` from the definitions that the code uses. */
export function renderReference(): readonly Page[] {
  return [configPage(), metricsPage(), errorsPage(), httpPage(), cliPage(), topicsPage()];
}

function metricsPage(): Page {
  const sections: readonly (readonly [string, ...MetricDefinitions[]])[] = [
    ['ingest', INGEST_METRICS],
    ['dedup', DEDUP_METRICS, AUDIT_METRICS],
    ['rollup', { ...ROLLUP_METRICS, ...RULE_SET_METRICS, ...NOTIFIER_METRICS }],
    ['forward', FORWARD_METRICS],
    ['dedup and forward', THREAD_METRICS],
    ['the memory budget', MEMORY_METRICS, OVER_BUDGET_METRICS],
    [
      'alerts',
      INTAKE_METRICS,
      SILENCE_METRICS,
      CLUSTER_METRICS,
      DISPATCHER_METRICS,
      CONFIGURATION_METRICS,
      NOTIFICATION_METRICS,
      NFLOG_METRICS,
      HISTORY_METRICS,
      IMPORT_METRICS,
      HTTP_METRICS,
    ],
    [
      'every process',
      SERVER_METRICS,
      RELOAD_METRICS,
      SECRET_METRICS,
      TASK_METRICS,
      LOG_METRICS,
      BODY_METRICS,
      SPACE_METRICS,
      REFUSED_FILE_METRICS,
      BUILD_METRICS,
    ],
  ];
  return page(
    'metrics',
    'Metrics',
    sections.map(([title, ...definitions]) => {
      const all = definitions.flatMap((metrics) => Object.values(metrics));
      const internal = all.flatMap(({ isInternal, name, help }) => (isInternal ? `- ${code(name)}: ${help}\n` : []));
      const note = `\nThese reach \`doctor\` and the console in the instance's report. They are not scraped, and may change.\n\n`;
      const rows = all
        .filter(({ isInternal }) => isInternal !== true)
        .map(({ name, type, labels, help }) => [code(name), type, labels.map(code).join(' '), help]);
      return `## ${title}\n\n${table(['metric', 'type', 'labels', 'description'], rows)}${internal.length === 0 ? '' : note + internal.join('')}`;
    }),
  );
}

function errorsPage(): Page {
  const rows = Object.entries(ERROR_CATALOGUE)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, entry]) => [code(name), entry.category, entry.retryable ? 'yes' : 'no', entry.meaning, entry.remedy]);
  return page('errors', 'Errors', [table(['code', 'category', 'retryable', 'what it means', 'what to do'], rows)]);
}

function cliPage(): Page {
  const leaves = commandTree(createProgram()).filter(({ commands }) => commands.length === 0);
  const routes = new Map(
    OPERATIONS.map((operation) => {
      const path = ['tandem', operation.group?.name ?? [], operation.name].flat().join(' ');
      const { role } = operation;
      return [path, role === 'local' ? '' : `${role === 'read' ? 'view' : 'action'} ${code(routeName(operation))}`];
    }),
  );
  const rows = (isMostUsed: boolean): readonly (readonly string[])[] =>
    leaves
      .filter((command) => MOST_USED.has(commandPath(command).split(' ')[1] ?? '') === isMostUsed)
      .map((command) => [
        code(commandPath(command)),
        command.description(),
        command.options.map((option) => code(option.flags)).join(', '),
        routes.get(commandPath(command)) ?? '',
      ]);
  return page('cli', 'Command line', [
    'Commands that read the configuration also accept its keys as flags, which `tandem help configuration` lists.\nLists of sections, such as `forward.targets`, can only be set in the file.\n\n' +
      '`-o table`, the default, prints for people. `-o json` is the same as `--json`, and `-o yaml` prints the same data as\nYAML. A stream such as `tandem nflog tail` prints a line of JSON or a YAML document for each item.\n\n' +
      'The exit code is 0 on success, 1 on failure, 2 for an invalid configuration or command line, and 3 if shutdown did\nnot finish in time, `doctor` could not look or `--lint-fatal` found something.\n',
    'A command with a route is also [a view or an action](http.md#the-console) of the console. Its operands and flags are\n' +
      'the parameters, and the answer has the JSON in `result` and the notes in `notes`. A failure gets 400 or 409.\n\n' +
      "```sh\ncurl 'http://localhost:9460/api/v1/console/views/ha-history?cluster=prod&since=24h'\n```\n",
    '## Most used\n',
    table(['command', 'description', 'flags', 'route'], rows(true)),
    '## Advanced\n',
    table(['command', 'description', 'flags', 'route'], rows(false)),
    '## tandem alerts\n\n' +
      'This command accepts the flags of Alertmanager 0.35. Like Alertmanager, it exits with 0 after a shutdown and with 1\n' +
      'otherwise. Tandem’s configuration flags take the prefix `--tandem.`, as in `--tandem.stream.driver=kafka`.\n',
    table(['flag', 'default', 'description', 'without effect'], Object.entries(ALERT_FLAGS).map(alertFlagRow)),
  ]);
}

function alertFlagRow([name, flag]: readonly [string, Flag<unknown>]): readonly string[] {
  const signature = flag.kind === 'switch' ? `--[no-]${name}` : `--${name}${flag.kind === 'list' ? ' …' : ''}`;
  return [
    code(signature),
    code(flag.fallback),
    flag.help,
    flag.ignored === undefined ? '' : `accepted: ${flag.ignored}`,
  ];
}
