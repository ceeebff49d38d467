import type { TandemCommand } from '@tandem/admin/command/tandem-command';

const DRAIN_NOTE =
  'The services keep running. Senders get 503 and buffer their samples until the pipeline has drained. Until ' +
  'then, Ctrl-C cancels the change.';

const GROW_NOTE = `${DRAIN_NOTE} Afterwards, running processes restart with the new partition count.`;
const RENEW_NOTE = `${DRAIN_NOTE} Afterwards, running processes reload their configuration and restart.`;

export function addTopicCommands(program: TandemCommand): void {
  const topics = program.command('topics').description('manage the topics of the log');
  topics
    .command('create')
    .description('create missing topics and check the settings of all topics')
    .example('tandem topics create --config.file=tandem.yaml')
    .configured()
    .runs(async () => (await import('./create.ts')).createTopics);
  const add = (name: string, summary: string, note: string): TandemCommand =>
    topics.command(name).description(summary).note(note).configured();
  const timeout = ['--timeout <duration>', 'maximum time to wait for the pipeline to drain', '10m'] as const;
  add('grow', 'add partitions without losing, duplicating or reordering samples', GROW_NOTE)
    .example('tandem topics grow --to=24')
    .option('--to <number>', 'new partition count, a multiple of the current count')
    .option(...timeout)
    .runs(async () => (await import('./grow.ts')).growTopics);
  add('renew', 'apply stream.spread to all processes without losing, duplicating or reordering samples', RENEW_NOTE)
    .example('tandem topics renew --config.file=tandem.yaml')
    .option(...timeout)
    .runs(async () => (await import('./grow.ts')).renewTopics);
  add('open', 'resume ingestion after "grow" or "renew" was killed', '')
    .example('tandem topics open --config.file=tandem.yaml')
    .runs(async () => (await import('./grow.ts')).openTopics);
}

export function addPartitionOfCommand(program: TandemCommand): void {
  program
    .command('partition-of')
    .summary('print the key, shard and partition of a cluster or series')
    .description('print the key, shard and partition that the configuration assigns to a cluster or series')
    .example('tandem partition-of prod-eu --config.file=tandem.yaml')
    .argument('<cluster>', 'value of the cluster label')
    .option('--series <series>', 'all labels of a series except the replica label, as PromQL = matchers')
    .option('--tenant <tenant>', 'tenant of the cluster (default: ingest.default_tenant)')
    .option('--json', 'print JSON')
    .configured()
    .runs(async () => (await import('./partition-of.ts')).runPartitionOf);
}
