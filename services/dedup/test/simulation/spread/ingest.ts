import { partitionOf } from '@tandem/log';
import { clusterKey, heartbeatRecord, shardKey } from '@tandem/records';
import { encode, split } from '@tandem/remote-write';

import { T0, TOPICS } from '../../support/pipeline.ts';
import type { InputRecord } from '../consumer.ts';
import { type Arrival, type Sample, simulateReplica } from '../world/prometheus.ts';
import { Random } from '../world/random.ts';
import { bodyOf, type Entry, recordOf, reportsOf } from '../world/records.ts';
import { type Cluster, type Replica, TENANT } from '../world/world.ts';
import type { IngestInstance, SpreadWorld } from './spread-world.ts';

/** A record whose offset is still unknown, because it depends on the barriers. */
export type SentRecord = Omit<Entry, 'offset'>;

/** A heartbeat in the log. Its `samples` are only the oldest and the newest that it covers. */
export type Heartbeat = Entry;

/** The input of a world with spread clusters. Each list is in log order. */
export interface SpreadHistory {
  /** The records of `samples`. */
  readonly sent: readonly SentRecord[];
  /** The records of `heartbeats`. */
  readonly heartbeatRecords: readonly Heartbeat[];
  /** The records of both topics. */
  readonly input: readonly InputRecord[];
}

interface Request extends Arrival {
  readonly cluster: Cluster;
  readonly replica: Replica;
}

/** Simulates a world's senders and ingest instances. */
export function spreadHistoryOf(world: SpreadWorld): SpreadHistory {
  const random = new Random(world.seed ^ 0x5eed);
  const requests = world.clusters.flatMap((cluster) =>
    cluster.replicas.flatMap((replica) => requestsOf(cluster, replica, world, random.fork())),
  );
  requests.sort((x, y) => x.atMs - y.atMs);
  const shares = distribute(requests, world, random);
  const sent = shares.flat().sort((x, y) => x.atMs - y.atMs);
  const heartbeats = world.ingests.flatMap((ingest, i) => heartbeatsOf(ingest, shares[i] ?? [], world, random.fork()));
  const heartbeatRecords = withOffsets(
    heartbeats.filter(({ atMs }) => atMs < world.durationMs).sort((x, y) => x.atMs - y.atMs),
    world,
  );
  const input = [
    ...sent.map(({ atMs, partition, record }) => ({ atMs, partition, record })),
    ...heartbeatRecords.map(({ atMs, partition, record }) => ({ atMs, topic: TOPICS.heartbeats, partition, record })),
  ].sort((x, y) => x.atMs - y.atMs);
  return { sent, heartbeatRecords, input };
}

function requestsOf(cluster: Cluster, replica: Replica, world: SpreadWorld, random: Random): readonly Request[] {
  const arrivals = simulateReplica(replica, cluster.targets, world, random);
  return arrivals.filter(({ atMs }) => atMs < world.durationMs).map((arrival) => ({ ...arrival, cluster, replica }));
}

/**
 * Returns the records that each instance appends. A killed instance may append only part of a request, which the
 * sender then retries before its next one.
 */
function distribute(
  requests: readonly Request[],
  world: SpreadWorld,
  random: Random,
): readonly (readonly SentRecord[])[] {
  const shards = new ShardsOfSeries();
  const shares = world.ingests.map(() => [] as SentRecord[]);
  const nextMs = nextOfQueue(requests, world.durationMs);
  for (const [i, request] of requests.entries()) {
    const index = random.int(0, world.ingests.length - 1);
    const share = shares[index] ?? [];
    const parts = partsOf(request, world.partitions, shards);
    const dies = world.ingests[index]?.killedAtMs.some((atMs) => atMs >= request.atMs && atMs < request.atMs + 300);
    const latestMs = Math.min((nextMs[i] ?? 0) - 1, request.atMs + 5000);
    if (dies !== true || latestMs <= request.atMs + 300) {
      share.push(...parts);
      continue;
    }
    share.push(...parts.slice(0, random.int(0, parts.length)));
    const again = { ...request, atMs: random.int(request.atMs + 300, latestMs), attempt: request.attempt + 1 };
    shares[random.int(0, shares.length - 1)]?.push(...partsOf(again, world.partitions, shards));
  }
  return shares.map((share) => share.sort((x, y) => x.atMs - y.atMs));
}

/** Returns, for each request, the arrival time of the next one from the same queue shard. */
function nextOfQueue(requests: readonly Request[], endMs: number): readonly number[] {
  const next = new Map<string, number>();
  return requests
    .toReversed()
    .map(({ cluster, replica, shard, atMs }) => {
      const queue = `${cluster.name ?? ''}/${replica.name}/${shard}`;
      const nextMs = next.get(queue) ?? endMs;
      next.set(queue, atMs);
      return nextMs;
    })
    .toReversed();
}

/** Splits a request into one record for each shard that gets samples. */
function partsOf(request: Request, partitions: number, shards: ShardsOfSeries): readonly SentRecord[] {
  const { cluster, replica } = request;
  if (cluster.shards === undefined) {
    const sent = { ...request, partition: cluster.partition };
    return [{ ...sent, record: recordOf(sent) }];
  }
  const byShard = new Map<number, Sample[]>();
  for (const sample of request.samples) {
    const shard = shards.of(cluster, replica, sample);
    byShard.set(shard, [...(byShard.get(shard) ?? []), sample]);
  }
  // Ingest lists the down targets in each record of the request.
  const reports = reportsOf(request);
  return [...byShard]
    .sort(([a], [b]) => a - b)
    .map(([clusterShard, samples]) => {
      const partition = partitionOf(shardKey(TENANT, cluster.name ?? '', clusterShard), partitions);
      const sent = { ...request, partition, clusterShard, samples, reports };
      return { ...sent, record: recordOf(sent) };
    });
}

/** Caches the shard that ingest assigns to each series. */
class ShardsOfSeries {
  readonly #known = new Map<string, number>();

  of(cluster: Cluster, replica: Replica, sample: Sample): number {
    const name = `${cluster.name ?? ''}/${sample.series}`;
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const options = {
      clusterLabel: 'cluster',
      replicaLabel: '__replica__',
      partitions: 1,
      shardsOf: () => cluster.shards ?? 1,
    };
    const parts = split('v1', encode('v1', bodyOf(cluster, replica, [sample])), options);
    const key = parts.ok ? parts.groups[0]?.key : undefined;
    if (key?.kind !== 'pair' || key.shard === undefined) throw new Error(`no shard for ${sample.series}`);
    this.#known.set(name, key.shard);
    return key.shard;
  }
}

type PendingHeartbeat = Omit<Heartbeat, 'offset' | 'record' | 'partition'> & { readonly count: number };

/** Returns the heartbeats that an instance sends for its records. */
function heartbeatsOf(
  ingest: IngestInstance,
  share: readonly SentRecord[],
  world: SpreadWorld,
  random: Random,
): readonly PendingHeartbeat[] {
  const heartbeats: PendingHeartbeat[] = [];
  let open: SentRecord[] = [];
  let next = 0;
  let latestMs = 0;
  for (let fromMs = ingest.phaseMs - 1000; fromMs < world.durationMs; fromMs += 1000) {
    const untilMs = fromMs + 1000;
    const end = endOf(share, next, untilMs);
    open.push(...share.slice(next, end).filter(({ clusterShard }) => clusterShard !== undefined));
    next = end;
    open = open.filter(({ atMs }) => !ingest.killedAtMs.some((killedMs) => killedMs >= atMs && killedMs < untilMs));
    if (open.length === 0 || random.chance(ingest.failures)) continue;
    latestMs = Math.max(latestMs, untilMs + random.int(0, ingest.maxDelayMs));
    heartbeats.push(...byReplica(open).map((records) => heartbeatOf(records, latestMs)));
    if (!random.chance(ingest.repeats)) open = [];
  }
  return heartbeats;
}

function endOf(share: readonly SentRecord[], from: number, untilMs: number): number {
  let end = from;
  while (end < share.length && (share[end]?.atMs ?? Infinity) < untilMs) end++;
  return end;
}

function byReplica(sent: readonly SentRecord[]): readonly (readonly [SentRecord, ...SentRecord[]])[] {
  const found = new Map<Replica, [SentRecord, ...SentRecord[]]>();
  for (const each of sent) {
    const known = found.get(each.replica);
    if (known === undefined) found.set(each.replica, [each]);
    else known.push(each);
  }
  return [...found.values()];
}

function heartbeatOf(records: readonly [SentRecord, ...SentRecord[]], atMs: number): PendingHeartbeat {
  const [{ cluster, replica }] = records;
  const samples = records.flatMap((record) => record.samples).sort((x, y) => x.timestampMs - y.timestampMs);
  const ends = [samples[0], samples.at(-1)].filter((sample) => sample !== undefined);
  return { atMs, shard: 0, attempt: 1, cluster, replica, samples: ends, count: samples.length };
}

function withOffsets(heartbeats: readonly PendingHeartbeat[], { partitions }: SpreadWorld): readonly Heartbeat[] {
  const ends: number[] = [];
  return heartbeats.map(({ count, ...heartbeat }) => {
    const key = clusterKey(TENANT, heartbeat.cluster.name ?? '');
    const partition = partitionOf(key, partitions);
    const offset = ends[partition] ?? 0;
    ends[partition] = offset + 1;
    const record = { timestampMs: T0 + heartbeat.atMs, key, ...encodeHeartbeat(heartbeat, count) };
    return { ...heartbeat, partition, offset, record };
  });
}

function encodeHeartbeat({ cluster, replica, samples, atMs }: Omit<PendingHeartbeat, 'count'>, count: number) {
  const [first, last] = [samples[0], samples.at(-1)];
  return heartbeatRecord.encode({
    tenant: TENANT,
    cluster: cluster.name ?? '',
    replica: replica.name,
    shards: cluster.shards ?? 1,
    samples: count,
    upSamples: 0,
    downSamples: 0,
    minTimestampMs: first === undefined ? null : T0 + first.timestampMs,
    maxTimestampMs: last === undefined ? null : T0 + last.timestampMs,
    receivedFromMs: T0 + atMs,
    receivedUntilMs: T0 + atMs,
    perShard: [],
  });
}
