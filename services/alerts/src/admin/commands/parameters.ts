// The flags and arguments of this package's commands. `operations.ts` and each command import them from here.

import { takes } from '@tandem/admin/operation/parameters';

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
  send: takes.switch('--send', 'send a real test notification and print the answers; exit with 1 if it fails'),
  resolved: takes.switch('--resolved', 'with --send, report the test alert as resolved'),
  receiver: takes.text('--receiver <name>', 'with --render or --send, only this receiver'),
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

const ALERTS = `an alert’s name, or matchers such as 'alertname="Down",job="node"'`;

export const UNACK = { alerts: takes.text('<alert>', ALERTS) };
export const TAKEN = { alerts: takes.text('[alerts]', ALERTS) };
export const ACK = {
  ...UNACK,
  by: takes.text('--by <name>', 'who takes them (default: user@host)'),
  comment: takes.text('--comment <text>', 'what the others should know'),
  duration: takes.text('--for <duration>', 'page again after this time, if they still fire (default: 4h)'),
};

const SINCE = 'a duration before now such as 24h, RFC 3339 or Unix seconds';

export const HISTORY = {
  ...TAKEN,
  sinceMs: takes.time('--since <time>', `${SINCE} (default: 90d)`),
  untilMs: FILTER.untilMs,
  limit: takes.count('--limit <number>', 'maximum number of episodes', '100'),
  cursor: takes.text('--cursor <cursor>', 'continue a list that was cut'),
};
export const NOISIEST = {
  ...TAKEN,
  sinceMs: takes.time('--since <time>', `${SINCE} (default: 7d)`),
  untilMs: FILTER.untilMs,
  limit: takes.count('--limit <number>', 'maximum number of names', '20'),
};
