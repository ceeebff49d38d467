import type { StreamConfig } from '@tandem/admin/context';
import { CHECK, type Operation, operation } from '@tandem/admin/operation/operation';
import { takes } from '@tandem/admin/operation/parameters';

const NFLOG = {
  group: { name: 'nflog', summary: 'inspect why notifications were or were not sent' },
  json: 'print JSON, with RFC 3339 times',
  note:
    'This command only reads the log, and works even if no service is running. A repeated decision is recorded ' +
    'once every 4 hours, with a count.',
};

const cluster = takes.text('--cluster <label>', 'only decisions of this alerts cluster');
const OUTCOMES = ['sent', 'skipped', 'suppressed', 'failed', 'held', 'stopped'];

/** These mirror the filter parameters of the HTTP API. */
export const FILTER = {
  cluster,
  receiver: takes.text('--receiver <regex>', 'only receivers whose full name matches'),
  group: takes.text('--group <group>', "a group key, or matchers of the group's labels"),
  filter: takes.list('--filter <matcher>', 'alert matcher; if repeated, one alert must match all'),
  outcome: takes.list('--outcome <outcome>', 'only these (repeatable)', OUTCOMES),
  instance: takes.list('--instance <name>', 'only decisions of this instance (repeatable)'),
  sinceMs: takes.time('--since <time>', 'a duration before now such as 24h, RFC 3339 or Unix seconds'),
  untilMs: takes.time('--until <time>', 'same formats as --since'),
};
export const SEARCH = { ...FILTER, limit: takes.count('--limit <number>', 'maximum number of decisions', '100') };
export const TAIL = {
  ...FILTER,
  limit: takes.count('--lines <number>', 'number of past decisions to show first', '10'),
};

export const WHY = {
  alerts: takes.text('<alerts>', `alert matchers, such as 'alertname="Down",job="node"'`),
  time: takes.text('<time>', 'RFC 3339, Unix seconds, or a time of day in UTC such as 03:12'),
  cluster,
  windowMs: takes.duration('--window <duration>', 'show decisions within this duration of TIME', '30m'),
};

export const CHECK_ALERTS = {
  files: takes.list('<files...>', 'alertmanager.yml'),
  route: takes.text('--route <labels>', "route an alert with these labels, such as 'alertname=Down,job=node'"),
  verify: takes.text(
    '--verify <receivers>',
    'with --route, exit with 1 unless these are the receivers, comma-separated',
  ),
  at: takes.text('--at <time>', 'with --route, the time as RFC 3339 or Unix seconds (default: now)'),
  tree: takes.switch('--tree', 'draw the routing tree, or only the matching routes with --route'),
  print: takes.switch('--print', 'print the configuration with defaults filled in and secrets masked'),
  render: takes.switch('--render', 'print notifications for a sample group; exit with 1 if a template fails'),
  receiver: takes.text('--receiver <name>', 'with --render, only this receiver'),
  features: {
    ...takes.text('--enable-feature <name>', 'matcher syntax'),
    offers: ['classic-mode', 'utf8-strict-mode'],
  },
};

export const RENDER = {
  name: takes.text('[name]', 'a defined template, such as slack.default.title'),
  text: takes.text('--template.text <text>', 'an inline template to render instead of a named one'),
  globs: takes.list('--template.glob <pattern>', 'template files to load (repeatable)'),
  configFile: takes.text('--config.file <file>', 'load the template files of this alertmanager.yml first'),
  dataFile: takes.text('--template.data <file>', 'JSON data in the format of a webhook body (default: a sample group)'),
  type: takes.choice('--template.type <type>', 'how values are escaped', ['text', 'html']),
};

export const ALERTS_OPERATIONS: readonly Operation<StreamConfig>[] = [
  operation({
    ...NFLOG,
    name: 'search',
    summary: 'list the most recent notification decisions',
    examples: ['tandem nflog search --outcome=failed --since=24h'],
    role: 'read',
    parameters: SEARCH,
    load: async () => (await import('./nflog/search.ts')).nflogSearch,
  }),
  operation({
    ...NFLOG,
    name: 'tail',
    summary: 'show decisions as they are made',
    examples: ['tandem nflog tail --receiver=pager'],
    role: 'local',
    isConfigured: true,
    parameters: TAIL,
    load: async () => (await import('./nflog/tail.ts')).nflogTail,
  }),
  operation({
    ...NFLOG,
    name: 'why',
    summary: 'explain why a notification was or was not sent at a given time',
    examples: [`tandem nflog why 'alertname="Down"' 03:12`],
    role: 'read',
    parameters: WHY,
    load: async () => (await import('./nflog/why.ts')).nflogWhy,
  }),
  operation({
    group: CHECK,
    name: 'alerts',
    summary: 'check alertmanager.yml files, test alert routing and preview notifications',
    examples: [`tandem check alerts alertmanager.yml --route 'alertname=Down,job=node'`],
    note:
      'Prints the same report as "amtool check-config", and also warns about templates that fail for a sample ' +
      'group. With --route it prints the receivers an alert goes to, then each route it takes. With --render and ' +
      '--route it prints what those receivers would get. Nothing is sent.',
    role: 'local',
    json: 'with --route or --render, print JSON',
    parameters: CHECK_ALERTS,
    load: async () => (await import('./check/alerts.ts')).checkAlerts,
  }),
  operation({
    group: { name: 'template', summary: 'try out notification templates' },
    name: 'render',
    summary: 'render a named or inline template',
    examples: ['tandem template render slack.default.title', `tandem template render --template.text='{{ .Status }}'`],
    note:
      'Accepts the flags of "amtool template render". The default templates are always available. The type html ' +
      'escapes values as in an email. Exits with 1 if a file or the template is invalid.',
    role: 'local',
    parameters: RENDER,
    load: async () => (await import('./template/render.ts')).renderTemplate,
  }),
];
