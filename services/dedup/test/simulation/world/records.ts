import { clusterKey, encodeSamplesHeaders, shardKey, unpairedKey } from '@tandem/records';
import { compress, encode, scan, type SeriesInput } from '@tandem/remote-write';

import { T0 } from '../../support/pipeline.ts';
import type { TestRecord } from '../../support/simulated-log.ts';
import { type Arrival, type Sample, simulateReplica } from './prometheus.ts';
import { Random } from './random.ts';
import { type Cluster, type Replica, TENANT, type World } from './world.ts';

/** A record of `samples` together with the ground truth about it. */
export interface Entry extends Arrival {
  /** The shard of a spread cluster. In contrast, `shard` is the shard of the sender's queue. */
  readonly clusterShard?: number;
  /** The down reports of the whole request, if the record is only a part of it. */
  readonly reports?: readonly Sample[];
  readonly partition: number;
  readonly offset: number;
  readonly cluster: Cluster;
  readonly replica: Replica;
  readonly samples: readonly Sample[];
  readonly record: TestRecord;
}

/** Returns all records that reach the log, ordered by append time. */
export function historyOf(world: World): readonly Entry[] {
  const random = new Random(world.seed ^ 0x5eed);
  const sent: Omit<Entry, 'offset' | 'record'>[] = [];
  for (const cluster of world.clusters) {
    for (const replica of cluster.replicas) {
      const arrivals = simulateReplica(replica, cluster.targets, world, random.fork());
      // All senders stop together. Otherwise late arrivals would make the other replicas look silent.
      for (const arrival of arrivals) {
        if (arrival.atMs < world.durationMs) sent.push({ ...arrival, partition: cluster.partition, cluster, replica });
      }
    }
  }
  sent.sort((x, y) => x.atMs - y.atMs);
  const ends: number[] = [];
  return sent.map((each) => {
    const offset = ends[each.partition] ?? 0;
    ends[each.partition] = offset + 1;
    return { ...each, offset, record: recordOf(each) };
  });
}

export function keyOf({ name, partition }: Cluster, clusterShard?: number): Uint8Array {
  if (name !== undefined && clusterShard !== undefined) return shardKey(TENANT, name, clusterShard);
  return name === undefined ? unpairedKey(TENANT, partition) : clusterKey(TENANT, name);
}

/** Returns the sorted labels that a series must have in the output. */
export function labelsOf(cluster: Cluster, series: string): readonly { name: string; value: string }[] {
  const [, name = '', job = ''] = /^(.*)\{(.*)\}$/.exec(series) ?? [];
  const own = cluster.name === undefined ? [] : [{ name: 'cluster', value: cluster.name }];
  return [
    { name: '__name__', value: name },
    ...own,
    { name: 'instance', value: `${job}:9100` },
    { name: 'job', value: job },
  ];
}

/** Builds the record that ingest would write for a request, or for one shard's part of it. */
export function recordOf(entry: Omit<Entry, 'offset' | 'record'>): TestRecord {
  const { atMs, cluster, replica, samples, clusterShard, reports } = entry;
  const { protocol } = replica;
  const times = samples.map(({ timestampMs }) => T0 + timestampMs);
  const wire = protocol === '1.0' ? 'v1' : 'v2';
  const body = encode(wire, bodyOf(cluster, replica, samples));
  return {
    timestampMs: T0 + atMs,
    key: keyOf(cluster, clusterShard),
    value: compress(body),
    headers: encodeSamplesHeaders({
      tenant: TENANT,
      ...(cluster.name === undefined ? {} : { pair: { cluster: cluster.name, replica: replica.name } }),
      ...(clusterShard === undefined ? {} : { shard: clusterShard }),
      protocol,
      samples: samples.length,
      span: { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) },
      receivedAtMs: T0 + atMs,
      downTargets: downTargetsOf(wire, reports === undefined ? body : encode(wire, bodyOf(cluster, replica, reports))),
    }),
  };
}

/** Returns the `up` samples with the value 0 that a record reports. */
export function reportsOf({ samples, reports = samples }: Pick<Entry, 'samples' | 'reports'>): readonly Sample[] {
  return reports.filter(({ series, value }) => series.startsWith('up{') && value === 0);
}

function downTargetsOf(protocol: 'v1' | 'v2', body: Uint8Array): readonly string[] {
  const scanned = scan(protocol, body, { clusterLabel: 'cluster', replicaLabel: '__replica__' });
  if (!scanned.ok) throw new Error(scanned.problem.message);
  return scanned.summary.downTargets;
}

export function bodyOf(cluster: Cluster, replica: Replica, samples: readonly Sample[]): readonly SeriesInput[] {
  const body: { labels: SeriesInput['labels']; samples: SeriesInput['samples'][number][] }[] = [];
  const entries = new Map<string, (typeof body)[number]>();
  for (const { series, value, stale, timestampMs } of samples) {
    let entry = replica.entryPerSample ? undefined : entries.get(series);
    if (entry === undefined) {
      const own = cluster.name === undefined ? [] : [{ name: '__replica__', value: replica.name }];
      entry = { labels: [...labelsOf(cluster, series), ...own], samples: [] };
      entries.set(series, entry);
      body.push(entry);
    }
    entry.samples.push({ value, stale, timestampMs: T0 + timestampMs });
  }
  return body;
}
