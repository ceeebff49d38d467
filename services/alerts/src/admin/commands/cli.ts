import { collect, type TandemCommand } from '@tandem/admin/command/tandem-command';
import type { StreamConfig } from '@tandem/admin/context';
import { Option } from 'commander';

const FROM_LOG_NOTE =
  'This command only reads the log, and works even if no service is running. A repeated decision is recorded ' +
  'once every 4 hours, with a count.';

export function addNflogCommands(program: TandemCommand<StreamConfig>): void {
  const nflog = program.command('nflog').description('inspect why notifications were or were not sent');
  const add = (name: string, summary: string): TandemCommand<StreamConfig> =>
    nflog
      .command(name)
      .description(summary)
      .option('--cluster <label>', 'only decisions of this alerts cluster')
      .option('--json', 'print JSON, with RFC 3339 times')
      .note(FROM_LOG_NOTE)
      .configured();
  withFilter(add('search', 'list the most recent notification decisions'))
    .example('tandem nflog search --outcome=failed --since=24h')
    .option('--limit <number>', 'maximum number of decisions', '100')
    .runs(async () => (await import('./nflog/search.ts')).nflogSearch);
  withFilter(add('tail', 'show decisions as they are made'))
    .example('tandem nflog tail --receiver=pager')
    .option('--lines <number>', 'number of past decisions to show first', '10')
    .runs(async () => (await import('./nflog/tail.ts')).nflogTail);
  add('why', 'explain why a notification was or was not sent at a given time')
    .example(`tandem nflog why 'alertname="Down"' 03:12`)
    .argument('<alerts>', `alert matchers, such as 'alertname="Down",job="node"'`)
    .argument('<time>', 'RFC 3339, Unix seconds, or a time of day in UTC such as 03:12')
    .option('--window <duration>', 'show decisions within this duration of TIME', '30m')
    .runs(async () => (await import('./nflog/why.ts')).nflogWhy);
}

function withFilter(command: TandemCommand<StreamConfig>): TandemCommand<StreamConfig> {
  return command
    .option('--receiver <regex>', 'only receivers whose full name matches')
    .option('--group <group>', "a group key, or matchers of the group's labels")
    .option('--filter <matcher>', 'alert matcher; if repeated, one alert must match all', collect)
    .option('--outcome <outcome>', 'only these (repeatable)', collect)
    .offering(['sent', 'skipped', 'suppressed', 'failed', 'held', 'stopped'])
    .option('--instance <name>', 'only decisions of this instance (repeatable)', collect)
    .option('--since <time>', 'a duration before now such as 24h, RFC 3339 or Unix seconds')
    .option('--until <time>', 'same formats as --since');
}

const CHECK_ALERTS_NOTE =
  'Prints the same report as "amtool check-config", and also warns about templates that fail for a sample ' +
  'group. With --route it prints the receivers an alert goes to, then each route it takes. With --render and ' +
  '--route it prints what those receivers would get. Nothing is sent.';

export function addCheckAlerts(check: TandemCommand): void {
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
    .runs(async () => (await import('./check/alerts.ts')).checkAlerts);
}

const RENDER_NOTE =
  'Accepts the flags of "amtool template render". The default templates are always available. The type html escapes values as in an email. Exits with 1 if a ' +
  'file or the template is invalid.';

export function addTemplateCommands(program: TandemCommand): void {
  program
    .command('template')
    .description('try out notification templates')
    .command('render')
    .description('render a named or inline template')
    .example('tandem template render slack.default.title')
    .example(`tandem template render --template.text='{{ .Status }}'`)
    .argument('[name]', 'a defined template, such as slack.default.title')
    .option('--template.text <text>', 'an inline template to render instead of a named one')
    .option('--template.glob <pattern>', 'template files to load (repeatable)', collect)
    .option('--config.file <file>', 'load the template files of this alertmanager.yml first')
    .option('--template.data <file>', 'JSON data in the format of a webhook body (default: a sample group)')
    .addOption(new Option('--template.type <type>', 'how values are escaped').choices(['text', 'html']).default('text'))
    .note(RENDER_NOTE)
    .runs(async () => (await import('./template/render.ts')).renderTemplate);
}
