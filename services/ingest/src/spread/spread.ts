import { clusterKey, shardCountLookup, shardKey, type SpreadCluster, spreadOf } from '@tandem/records';
import { type Group, type GroupKey, split } from '@tandem/remote-write';
import type { Component } from '@tandem/runtime/lifecycle';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import type { IngestMetrics } from '../metrics.ts';
import { BY_CLUSTER, type PairKey, type Partitioner } from '../plan/partitioner.ts';
import type { Plan } from '../plan/records.ts';
import type { IngestSettings } from '../settings.ts';
import { type HeartbeatOptions, Heartbeats } from './heartbeats.ts';

/** The rest of ingest supports spread clusters through this interface alone. */
interface Spread {
  readonly createPartitioner: () => Partitioner;
  readonly onAppended: (plan: Plan) => void;
  readonly components: readonly Component[];
}

/** Shards the clusters that are too big for one partition, and sends the heartbeats that dedup elects them from. */
export function createSpread(
  log: HeartbeatOptions['log'],
  settings: IngestSettings,
  metrics: IngestMetrics,
  logger: Logger,
  clock: Clock,
): Spread {
  const heartbeats = new Heartbeats({
    log,
    topic: settings.heartbeatsTopic,
    shardsOf: (tenant, cluster) => shardCountLookup(settings.spread)(tenant, cluster),
    metrics,
    logger: throttleLogger(logger),
    clock,
  });
  return {
    createPartitioner: () => (settings.spread.length === 0 ? BY_CLUSTER : shardPartitioner(settings.spread)),
    onAppended: ({ parts }) => {
      if (parts.length > 0) heartbeats.observe(parts);
    },
    components: [heartbeats],
  };
}

/** Gives each shard of the listed clusters its own key. Other clusters keep a single key. */
export function shardPartitioner(clusters: readonly SpreadCluster[]): Partitioner {
  const shardsOf = shardCountLookup(clusters);
  return {
    hasOneKey: (tenant, cluster) => shardsOf(tenant, cluster) <= 1,
    keyOf: (tenant, { cluster, shard }) =>
      shard === undefined ? clusterKey(tenant, cluster) : shardKey(tenant, cluster, shard),
    split(tenant, protocol, data, options) {
      const result = split(protocol, data, {
        ...options,
        shardingOf: (cluster) => spreadOf(clusters, tenant, cluster),
      });
      return result.ok ? { ok: true, groups: withAllDownTargets(result.groups) } : result;
    },
    // Down targets are listed once per shard, because two reports from one request would look like two scrapes.
    summaryOfPart: ({ key, summary }, scanned, index) =>
      isShard(key) ? { ...scanned, downTargets: index === 0 ? summary.downTargets : [] } : scanned,
  };
}

/**
 * Lists all of a replica's down targets in each of its shards, because a target's `up` series is in one shard while
 * its other series may be in all of them.
 */
function withAllDownTargets(groups: readonly Group[]): readonly Group[] {
  const reports = new Map<string, Set<string>>();
  for (const { key, summary } of groups) {
    if (!isShard(key) || summary.downTargets.length === 0) continue;
    const targets = reports.get(replicaKey(key)) ?? new Set();
    for (const target of summary.downTargets) targets.add(target);
    reports.set(replicaKey(key), targets);
  }
  if (reports.size === 0) return groups;
  return groups.map((group) => {
    const replicaTargets = isShard(group.key) ? reports.get(replicaKey(group.key)) : undefined;
    return replicaTargets === undefined
      ? group
      : { ...group, summary: { ...group.summary, downTargets: [...replicaTargets] } };
  });
}

function isShard(key: GroupKey): key is PairKey {
  return key.kind === 'pair' && key.shard !== undefined;
}

function replicaKey({ cluster, replica }: PairKey): string {
  return JSON.stringify([cluster, replica]);
}
