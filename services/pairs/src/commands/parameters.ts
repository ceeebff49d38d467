// The flags and arguments of this package's commands. `operations.ts` and each command import them from here.

import { required, takes } from '@tandem/admin/operation/parameters';

export const tenant = takes.text('--tenant <tenant>', 'only clusters of this tenant');
export const cluster = takes.text('<cluster>', 'value of the cluster label');

export const AUDIT = {
  cluster,
  tenant,
  fromMs: takes.time('--from <time>', 'earliest arrival: a duration before now, RFC 3339 or Unix seconds', '1h'),
  toMs: takes.time('--to <time>', 'latest arrival', 'now'),
  maxListed: takes.count('--limit <number>', 'maximum number of faults to list', '100'),
};

export const WHAT_IF = {
  cluster,
  tenant,
  failoverTimeout: takes.text(
    '--failover-timeout <duration>',
    'override dedup.failover_timeout with a duration or auto',
  ),
  failoverSampleTimeoutMs: takes.duration(
    '--failover-sample-timeout <duration>',
    'override dedup.failover_sample_timeout',
  ),
  handover: takes.onOrOff('--handover', 'enable dedup.handover', 'disable dedup.handover'),
  rangeMs: takes.duration('--range <duration>', 'time to look back', '6h'),
};

export const EXPLAIN = {
  series: takes.text(
    '<series>',
    'PromQL selector of = matchers, including the cluster label unless --cluster is given',
  ),
  time: takes.text('<time>', 'RFC 3339 or Unix seconds'),
  tenant,
  cluster: takes.text('--cluster <cluster>', 'cluster name, if senders pass it in the URL instead of a label'),
  windowMs: takes.duration('--window <duration>', 'show samples within this duration of TIME', '30s'),
  searchMs: takes.duration('--search <duration>', 'read records appended up to this long after TIME', '10m'),
};

export const STEER = {
  cluster,
  tenant: takes.text('--tenant <tenant>', 'tenant of the cluster, if the cluster name is ambiguous'),
  why: takes.text('--why <text>', 'reason to record with the command'),
  timeoutMs: takes.duration('--timeout <duration>', 'maximum time to wait for the command to take effect', '15s'),
};

export const CARDINALITY = {
  cluster: takes.text('--cluster <cluster>', 'only series of this cluster'),
  tenant: takes.tenant('--tenant <tenant>', 'only series of this tenant'),
  windowMs: takes.duration('--window <duration>', 'count the series that have a sample within this time', '5m'),
  sinceMs: takes.duration('--since <duration>', 'measure growth against this long ago', '1h'),
  limit: takes.count('--limit <count>', 'the length of each list', '10'),
};

export const PARTITION_OF = {
  cluster,
  series: takes.text('--series <series>', 'all labels of a series except the replica label, as PromQL = matchers'),
  tenant: takes.tenant('--tenant <tenant>', 'tenant of the cluster (default: ingest.default_tenant)'),
};

export const PROMETHEUS_CONFIG = {
  base: required(takes.text('--base <file>', 'prometheus.yml to start from')),
  shards: takes.text('--shards <number>', 'number of shards to divide the targets among', '1'),
  replicas: takes.text('--replicas <number>', 'number of servers per shard', '2'),
  output: takes.text('--output <folder>', 'directory for the files (default: print them)'),
  tenant: takes.tenant('--tenant <tenant>', 'tenant of the servers, which selects the tenant header and label names'),
  url: takes.text(
    '--url <url>',
    'base URL of Tandem for remote write (default: the one in the base, or localhost:9460)',
  ),
  federateUrl: takes.text(
    '--federate-url <url>',
    'base URL of Tandem for /federate (default: --url, or rollup’s beside ingest)',
  ),
  match: takes.list('--match <selector>', 'series for the global server to scrape (default: all)'),
};
