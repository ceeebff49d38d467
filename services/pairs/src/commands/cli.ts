import type { TandemCommand } from '@tandem/admin/command/tandem-command';

import type { PairsConfig } from '../config.ts';

const FROM_LOG_NOTE = 'This command only reads the log, and works even if no service is running.';
const LAST_HEARD_NOTE =
  `${FROM_LOG_NOTE} "Last heard" is the last recorded log time, which can lag by up to dedup.update_timeout ` +
  'plus its jitter.';

export function addHaCommands(program: TandemCommand<PairsConfig>): void {
  const ha = program.command('ha').description('inspect and control the elections of HA clusters');
  addHaReports(ha);
  addHaActions(ha);
}

function addHaReports(ha: TandemCommand<PairsConfig>): void {
  const add = (name: string, summary: string, note = LAST_HEARD_NOTE): TandemCommand<PairsConfig> =>
    ha
      .command(name)
      .description(summary)
      .option('--tenant <tenant>', 'only clusters of this tenant')
      .option('--json', 'print JSON, with RFC 3339 times')
      .note(note)
      .configured();
  add('list', 'list all clusters and their elected replicas')
    .example('tandem ha list')
    .example('tandem ha list -o yaml')
    .runs(async () => (await import('./list.ts')).haList);
  add('show', 'show a cluster and its last five elections')
    .example('tandem ha show prod-eu')
    .argument('<cluster>', 'value of the cluster label')
    .runs(async () => (await import('./show.ts')).haShow);
  add('history', 'list a cluster’s elections, their reasons and settings changes')
    .example('tandem ha history prod-eu --since=24h')
    .argument('<cluster>', 'value of the cluster label')
    .option('--since <duration>', 'time to look back, such as 24h (default: the whole retention)')
    .option('--limit <number>', 'maximum number of entries, keeping the newest', '100')
    .runs(async () => (await import('./history.ts')).haHistory);
  add('ledger', 'count the samples received, emitted and dropped per replica, with drop reasons', FROM_LOG_NOTE)
    .example('tandem ha ledger prod-eu --range=15m --by=minute')
    .argument('<cluster>', 'value of the cluster label')
    .option('--range <duration>', 'time to look back, in whole minutes', '1h')
    .option('--by <what>', 'what to group by', 'replica')
    .offering(['minute', 'replica'])
    .runs(async () => (await import('./ledger.ts')).haLedger);
  add('audit', 'compare what the replicas sent with what came out, and exit with 1 for a gap', FROM_LOG_NOTE)
    .example('tandem ha audit prod-eu --from=3h --to=1h')
    .argument('<cluster>', 'value of the cluster label')
    .option('--from <time>', 'earliest arrival: a duration before now, RFC 3339 or Unix seconds', '1h')
    .option('--to <time>', 'latest arrival', 'now')
    .option('--limit <number>', 'maximum number of faults to list', '100')
    .runs(async () => (await import('./audit.ts')).haAudit);
  add('whatif', 'replay a cluster’s elections with different settings', FROM_LOG_NOTE)
    .example('tandem ha whatif prod-eu --failover-timeout=20s')
    .argument('<cluster>', 'value of the cluster label')
    .option('--failover-timeout <duration>', 'override dedup.failover_timeout with a duration or auto')
    .option('--failover-sample-timeout <duration>', 'override dedup.failover_sample_timeout')
    .option('--handover', 'enable dedup.handover')
    .option('--no-handover', 'disable dedup.handover')
    .option('--range <duration>', 'time to look back', '6h')
    .runs(async () => (await import('./what-if.ts')).haWhatIf);
  add('explain', 'explain why each replica’s copy of a sample was emitted or dropped', FROM_LOG_NOTE)
    .example(`tandem ha explain 'up{cluster="prod-eu",job="node"}' 2026-11-21T17:00:20Z`)
    .argument('<series>', 'PromQL selector of = matchers, including the cluster label unless --cluster is given')
    .argument('<time>', 'RFC 3339 or Unix seconds')
    .option('--cluster <cluster>', 'cluster name, if senders pass it in the URL instead of a label')
    .option('--window <duration>', 'show samples within this duration of TIME', '30s')
    .option('--search <duration>', 'read records appended up to this long after TIME', '10m')
    .runs(async () => (await import('./explain.ts')).haExplain);
}

function addHaActions(ha: TandemCommand<PairsConfig>): void {
  const add = (command: 'failover' | 'pin' | 'release' | 'retire', summary: string, example: string): void => {
    const added = ha
      .command(command)
      .description(summary)
      .example(example)
      .argument('<cluster>', 'value of the cluster label');
    if (command === 'failover' || command === 'pin') added.argument('<replica>', 'value of the replica label');
    added
      .configured()
      .option('--tenant <tenant>', 'tenant of the cluster, if the cluster name is ambiguous')
      .option('--why <text>', 'reason to record with the command')
      .option('--timeout <duration>', 'maximum time to wait for the command to take effect', '15s');
    if (command !== 'retire') added.option('--force', 'proceed even if the replica was not seen in the last minute');
    added
      .option('--json', 'print JSON')
      .runs(async () => (await import('./steer.ts')).haCommand.bind(undefined, command));
  };
  add('failover', 'elect another replica now', 'tandem ha failover prod-eu prom-1 --why "upgrade of prom-0"');
  add('pin', 'elect a replica and keep it elected until it is released', 'tandem ha pin prod-eu prom-1');
  add('release', 'remove a pin and resume automatic elections', 'tandem ha release prod-eu');
  add('retire', 'forget a silent cluster that was renamed or is gone', 'tandem ha retire team1 --why "now prod-eu"');
}

export function addCardinalityCommand(program: TandemCommand<PairsConfig>): void {
  program
    .command('cardinality')
    .description('show which metrics and labels make the most series, and which have grown')
    .example('tandem cardinality --cluster=prod')
    .option('--cluster <cluster>', 'only series of this cluster')
    .option('--tenant <tenant>', 'only series of this tenant')
    .option('--window <duration>', 'count the series that have a sample within this time', '5m')
    .option('--since <duration>', 'measure growth against this long ago', '1h')
    .option('--limit <count>', 'the length of each list', '10')
    .option('--json', 'print JSON')
    .configured()
    .runs(async () => (await import('./cardinality.ts')).runCardinality);
}
