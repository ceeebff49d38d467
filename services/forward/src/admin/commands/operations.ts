import { type Operation, operation } from '@tandem/admin/operation/operation';
import { required, takes } from '@tandem/admin/operation/parameters';

import type { ForwardConfig, ForwardHost } from '../context.ts';

const json = 'print JSON, with RFC 3339 times';
const group = { name: 'rejects', summary: 'inspect and resend records that were refused' };

const FILTER = {
  target: takes.text('--target <name>', 'only rejects of this target'),
  cluster: takes.text('--cluster <cluster>', 'only rejects of this cluster'),
  tenant: takes.tenant('--tenant <tenant>', 'only rejects of this tenant'),
  reason: takes.text('--reason <reason>', 'only this reason, such as refused or unreadable'),
  sinceMs: takes.time('--since <time>', 'rejected since: a duration before now such as 24h, RFC 3339 or Unix seconds'),
  untilMs: takes.time('--until <time>', 'same formats as --since'),
};

export const LIST = {
  ...FILTER,
  includeRetried: takes.switch('--include-retried', 'also list rejects that a retry has closed'),
  limit: takes.count('--limit <number>', 'maximum number of rejects', '100'),
};

export const SHOW = {
  id: takes.text('<id>', 'an ID from "tandem rejects list"'),
  limit: takes.count('--limit <number>', 'maximum number of series', '100'),
};

export const RETRY = {
  ids: takes.list('[id...]', 'IDs from "tandem rejects list"'),
  ...FILTER,
  all: takes.switch('--all', 'retry all open rejects; required without IDs or filters'),
};

export const REPLAY = {
  target: required(takes.text('--target <name>', 'one of forward.targets')),
  from: required(takes.text('--from <time>', 'a duration before now such as 2h, RFC 3339 or Unix seconds')),
  to: takes.text('--to <time>', 'same formats as --from', 'now'),
  cluster: takes.text('--cluster <cluster>', 'only samples of this cluster'),
  tenant: takes.tenant('--tenant <tenant>', 'only samples of this tenant'),
  restart: takes.switch('--restart', 'start over instead of resuming an interrupted replay'),
  dryRun: takes.switch('--dry-run', 'print the range and any warnings, and send nothing'),
};

export const FORWARD_OPERATIONS: readonly Operation<ForwardConfig, ForwardHost>[] = [
  operation({
    group,
    name: 'list',
    summary: 'list the most recent open rejects',
    examples: ['tandem rejects list --target=store --since=24h'],
    role: 'read',
    json,
    parameters: LIST,
    load: async () => (await import('./rejects/list.ts')).rejectsList,
  }),
  operation({
    group,
    name: 'show',
    summary: 'show the reason for a reject, and its series',
    examples: ['tandem rejects show 3-17'],
    role: 'read',
    json,
    parameters: SHOW,
    load: async () => (await import('./rejects/show.ts')).rejectsShow,
  }),
  operation({
    group,
    name: 'retry',
    summary: 'send open rejects again to the targets that refused them',
    examples: ['tandem rejects retry 3-17', 'tandem rejects retry --target=store'],
    role: 'local',
    isConfigured: true,
    json,
    parameters: RETRY,
    load: async () => (await import('./rejects/retry.ts')).rejectsRetry,
  }),
  operation({
    name: 'replay',
    summary: 'send a time range of the log to a new or repaired target',
    examples: ['tandem replay --target=store --from=3h --to=1h --dry-run'],
    note:
      'A replay has its own consumer group, and works whether or not the services are running. If it is ' +
      'interrupted, run the same command again: it resumes, with the times that it first resolved.',
    role: 'local',
    isConfigured: true,
    json,
    parameters: REPLAY,
    load: async () => (await import('./replay.ts')).runReplay,
  }),
];

export type { ForwardHost };
