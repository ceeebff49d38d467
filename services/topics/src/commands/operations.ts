import { type Group, type Operation, operation } from '@tandem/admin/operation/operation';

import type { TopicsConfig } from '../config.ts';
import type { TopicsHost } from './host.ts';
import { APPLY, BACKUP, CREATE, GROW, RENEW, RESTORE } from './parameters.ts';

const TOPICS_GROUP: Group = { name: 'topics', summary: 'manage the topics of the log' };
const LOG_GROUP: Group = { name: 'log', summary: 'back up, restore, verify and repair the log' };
const TOPICS = { group: TOPICS_GROUP, role: 'local', isConfigured: true } as const;
const LOG = { group: LOG_GROUP, role: 'local', isConfigured: true, json: 'print JSON' } as const;

const DRAIN_NOTE =
  'The services keep running. Senders get 503 and buffer their samples until the pipeline has drained. Until ' +
  'then, Ctrl-C cancels the change.';

const GROW_NOTE = `${DRAIN_NOTE} Afterwards, running processes restart with the new partition count.`;
const RENEW_NOTE = `${DRAIN_NOTE} Afterwards, running processes reload their configuration and restart.`;

export const TOPICS_OPERATIONS: readonly Operation<TopicsConfig, TopicsHost>[] = [
  operation({
    ...TOPICS,
    name: 'create',
    summary: 'create missing topics and check the settings of all topics',
    examples: ['tandem topics create --config.file=tandem.yaml'],
    parameters: CREATE,
    load: async () => (await import('./create.ts')).createTopics,
  }),
  operation({
    ...TOPICS,
    name: 'apply',
    summary: 'give the topics on Kafka the configured settings',
    examples: ['tandem topics apply --dry-run', 'tandem topics apply --shorten --config.file=tandem.yaml'],
    note: 'The services keep running. It exits with 1 if it has held a change back, or the brokers refuse one that is not optional.',
    parameters: APPLY,
    load: async () => (await import('./apply.ts')).applySettings,
  }),
  operation({
    ...TOPICS,
    name: 'grow',
    summary: 'add partitions without losing, duplicating or reordering samples',
    examples: ['tandem topics grow --to=24'],
    note: GROW_NOTE,
    parameters: GROW,
    load: async () => (await import('./grow.ts')).growTopics,
  }),
  operation({
    ...TOPICS,
    name: 'renew',
    summary: 'apply stream.spread to all processes without losing, duplicating or reordering samples',
    examples: ['tandem topics renew --config.file=tandem.yaml'],
    note: RENEW_NOTE,
    parameters: RENEW,
    load: async () => (await import('./grow.ts')).renewTopics,
  }),
  operation({
    ...TOPICS,
    name: 'open',
    summary: 'resume ingestion after "grow" or "renew" was killed',
    examples: ['tandem topics open --config.file=tandem.yaml'],
    parameters: {},
    load: async () => (await import('./grow.ts')).openTopics,
  }),
  operation({
    ...LOG,
    name: 'verify',
    summary: 'check every record of the embedded log against its checksum',
    examples: ['tandem log verify --storage.path=data'],
    note: 'It works while Tandem runs, and exits with 1 on damage.',
    parameters: {},
    load: async () => (await import('./log.ts')).verifyLog,
  }),
  operation({
    ...LOG,
    name: 'repair',
    summary: 'keep all that can be read, and list what is lost',
    examples: ['tandem log repair --storage.path=data'],
    note: 'It works while Tandem runs, and exits with 0 once the log is sound, even if records are lost.',
    parameters: {},
    load: async () => (await import('./log.ts')).repairLog,
  }),
  operation({
    ...LOG,
    name: 'backup',
    summary: 'copy the log into a folder, in whatever format it has',
    examples: [
      'tandem log backup /backup/monday --storage.path=data',
      'tandem log backup /backup/monday --state-only --config.file=kafka.yaml',
    ],
    note: 'It works while Tandem runs, and exits with 1 if it had to leave out damaged records.',
    parameters: BACKUP,
    load: async () => (await import('./log.ts')).backUpLog,
  }),
  operation({
    ...LOG,
    name: 'restore',
    summary: 'make a backup the configured log, or move a data folder to Kafka',
    examples: [
      'tandem log restore /backup/monday --storage.path=data',
      'tandem log restore /backup/monday --replace --config.file=kafka.yaml',
      'tandem log restore data --config.file=kafka.yaml',
    ],
    note: 'Stop Tandem first. It replaces a log only with --replace, and exits with 1 if damaged or undelivered records are missing.',
    parameters: RESTORE,
    load: async () => (await import('./log.ts')).restoreLog,
  }),
];
