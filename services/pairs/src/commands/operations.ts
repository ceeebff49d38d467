import { type Group, type Operation, operation } from '@tandem/admin/operation/operation';
import { takes } from '@tandem/admin/operation/parameters';

import type { CommandsConfig } from '../config.ts';
import {
  AUDIT,
  CARDINALITY,
  EXPLAIN,
  PARTITION_OF,
  PROMETHEUS_CONFIG,
  STEER,
  WHAT_IF,
  cluster,
  tenant,
} from './parameters.ts';

const HA: Group = { name: 'ha', summary: 'inspect and control the elections of HA clusters' };
const REPORT = {
  group: HA,
  json: 'print JSON, with RFC 3339 times',
  note: 'This command only reads the log, and works even if no service is running.',
};
const LAST_HEARD_NOTE =
  `${REPORT.note} "Last heard" is the last recorded log time, which can lag by up to dedup.update_timeout ` +
  'plus its jitter.';
const force = takes.switch('--force', 'proceed even if the replica was not seen in the last minute');
const ELECT = { ...STEER, replica: takes.text('<replica>', 'value of the replica label'), force };

const PROMETHEUS_CONFIG_NOTE =
  'The base configures a single server for all targets, and needs the external label named by dedup.cluster_label. ' +
  'Its targets are divided among the shards by hash, and each shard is a cluster, such as prod-0. Each replica writes ' +
  'to Tandem with the credentials, TLS and queue of the base’s entry for it, and drops its replica label from alerts. ' +
  'An extra file configures a global Prometheus that scrapes /federate. With a tenant, that server must be version ' +
  '2.55 or newer to send the tenant header.';

export const PAIRS_OPERATIONS: readonly Operation<CommandsConfig>[] = [
  operation({
    ...REPORT,
    name: 'list',
    summary: 'list all clusters and their elected replicas',
    examples: ['tandem ha list', 'tandem ha list -o yaml'],
    note: LAST_HEARD_NOTE,
    role: 'read',
    parameters: { tenant },
    load: async () => (await import('./list.ts')).haList,
  }),
  operation({
    ...REPORT,
    name: 'show',
    summary: 'show a cluster and its last five elections',
    examples: ['tandem ha show prod-eu'],
    note: LAST_HEARD_NOTE,
    role: 'read',
    parameters: { cluster, tenant },
    load: async () => (await import('./show.ts')).haShow,
  }),
  operation({
    ...REPORT,
    name: 'history',
    summary: 'list a cluster’s elections, their reasons and settings changes',
    examples: ['tandem ha history prod-eu --since=24h'],
    note: LAST_HEARD_NOTE,
    role: 'read',
    parameters: {
      cluster,
      tenant,
      sinceMs: takes.duration('--since <duration>', 'time to look back, such as 24h (default: the whole retention)'),
      limit: takes.count('--limit <number>', 'maximum number of entries, keeping the newest', '100'),
    },
    load: async () => (await import('./history.ts')).haHistory,
  }),
  operation({
    ...REPORT,
    name: 'ledger',
    summary: 'count the samples received, emitted and dropped per replica, with drop reasons',
    examples: ['tandem ha ledger prod-eu --range=15m --by=minute'],
    role: 'read',
    parameters: {
      cluster,
      tenant,
      rangeMs: takes.duration('--range <duration>', 'time to look back, in whole minutes', '1h'),
      by: takes.choice('--by <what>', 'what to group by', ['replica', 'minute']),
    },
    load: async () => (await import('./ledger.ts')).haLedger,
  }),
  operation({
    ...REPORT,
    name: 'audit',
    summary: 'compare what the replicas sent with what came out, and exit with 1 for a gap',
    examples: ['tandem ha audit prod-eu --from=3h --to=1h'],
    role: 'local',
    isConfigured: true,
    parameters: AUDIT,
    load: async () => (await import('./audit.ts')).haAudit,
  }),
  operation({
    ...REPORT,
    name: 'whatif',
    summary: 'replay a cluster’s elections with different settings',
    examples: ['tandem ha whatif prod-eu --failover-timeout=20s'],
    role: 'local',
    isConfigured: true,
    parameters: WHAT_IF,
    load: async () => (await import('./what-if.ts')).haWhatIf,
  }),
  operation({
    ...REPORT,
    name: 'explain',
    summary: 'explain why each replica’s copy of a sample was emitted or dropped',
    examples: [`tandem ha explain 'up{cluster="prod-eu",job="node"}' 2026-11-21T17:00:20Z`],
    role: 'local',
    isConfigured: true,
    parameters: EXPLAIN,
    load: async () => (await import('./explain.ts')).haExplain,
  }),
  operation({
    group: HA,
    name: 'failover',
    summary: 'elect another replica now',
    examples: ['tandem ha failover prod-eu prom-1 --why "upgrade of prom-0"'],
    role: 'steer',
    parameters: ELECT,
    load: async () => (await import('./steer.ts')).steering('failover'),
  }),
  operation({
    group: HA,
    name: 'pin',
    summary: 'elect a replica and keep it elected until it is released',
    examples: ['tandem ha pin prod-eu prom-1'],
    role: 'steer',
    parameters: ELECT,
    load: async () => (await import('./steer.ts')).steering('pin'),
  }),
  operation({
    group: HA,
    name: 'release',
    summary: 'remove a pin and resume automatic elections',
    examples: ['tandem ha release prod-eu'],
    role: 'steer',
    parameters: { ...STEER, force },
    load: async () => (await import('./steer.ts')).steering('release'),
  }),
  operation({
    group: HA,
    name: 'retire',
    summary: 'forget a silent cluster that was renamed or is gone',
    examples: ['tandem ha retire team1 --why "now prod-eu"'],
    role: 'steer',
    parameters: STEER,
    load: async () => (await import('./steer.ts')).steering('retire'),
  }),
  operation({
    name: 'cardinality',
    summary: 'show which metrics and labels make the most series, and which have grown',
    examples: ['tandem cardinality --cluster=prod'],
    role: 'local',
    isConfigured: true,
    json: 'print JSON',
    parameters: CARDINALITY,
    load: async () => (await import('./cardinality.ts')).runCardinality,
  }),
  operation({
    name: 'partition-of',
    summary: 'print the key, shard and partition that the configuration assigns to a cluster or series',
    shortSummary: 'print the key, shard and partition of a cluster or series',
    examples: ['tandem partition-of prod-eu --config.file=tandem.yaml'],
    role: 'local',
    isConfigured: true,
    json: 'print JSON',
    parameters: PARTITION_OF,
    load: async () => (await import('./partition-of.ts')).runPartitionOf,
  }),
  operation({
    name: 'prometheus-config',
    summary: 'generate configurations for sharded, replicated Prometheus servers',
    examples: ['tandem prometheus-config --base=prometheus.yml --shards=3 --output=fleet/'],
    note: PROMETHEUS_CONFIG_NOTE,
    role: 'local',
    isConfigured: true,
    parameters: PROMETHEUS_CONFIG,
    load: async () => (await import('./prometheus-config.ts')).prometheusConfig,
  }),
];
