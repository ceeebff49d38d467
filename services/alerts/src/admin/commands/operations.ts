import type { StreamConfig } from '@tandem/admin/context';
import { CHECK, type Operation, operation } from '@tandem/admin/operation/operation';
import { CHECK_ALERTS, RENDER, SEARCH, TAIL, WHY } from './parameters.ts';

const NFLOG = {
  group: { name: 'nflog', summary: 'inspect why notifications were or were not sent' },
  json: 'print JSON, with RFC 3339 times',
  note:
    'This command only reads the log, and works even if no service is running. A repeated decision is recorded ' +
    'once every 4 hours, with a count.',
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
    summary: 'check alertmanager.yml files, test routes, and preview or send notifications',
    examples: [
      `tandem check alerts alertmanager.yml --route 'alertname=Down,job=node'`,
      'tandem check alerts alertmanager.yml --send --receiver=team',
    ],
    note:
      'Prints the same report as "amtool check-config", and also warns about templates that fail for a sample ' +
      'group. With --route it prints the receivers an alert goes to, then each route it takes. With --render and ' +
      '--route it prints what those receivers would get. Only --send sends anything.',
    role: 'local',
    json: 'with --route, --render or --send, print JSON',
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
