import { partitionOf } from '@tandem/log';
import {
  clusterKey,
  COMMAND_KIND,
  commandRecord,
  encodeSamplesHeaders,
  HEADER,
  heartbeatRecord,
  type SamplesHeaders,
  shardKey,
  unpairedKey,
} from '@tandem/records';
import {
  compress,
  encode,
  formatRuns,
  type Group,
  scan,
  type SeriesInput,
  type Sharding,
  split,
  targetRuns,
} from '@tandem/remote-write';

import { clockRecord, T0, TOPICS } from '../../support/pipeline.ts';
import type { TestRecord } from '../../support/simulated-log.ts';
import { arrivalsOf, shownMs } from './jump.ts';
import type { Request } from './queues.ts';
import { type Cluster, type Command, type Series, TENANT, type World } from './world.ts';

export interface InputRecord {
  readonly topic: string;
  readonly partition: number;
  readonly record: TestRecord & { readonly trueMs: number };
}

const HEARTBEAT_EVERY_MS = 1000;
/** Dedup's ticks come once a second. Fewer make a world cheaper, and its samples only later. */
const TICK_EVERY_MS = 4000;
/** Ingest marks its records for this long from its first request after a start or an outage. */
const RESUMING_MS = 15_000;

/** Returns what ingest and the operators append to the log, in the order of time. */
export function inputOf(world: World, requests: readonly Request[]): readonly InputRecord[] {
  const input: InputRecord[] = [];
  const timesAt = (atMs: number) => ({ timestampMs: T0 + shownMs(world.jump, 'log', atMs), trueMs: T0 + atMs });
  const append = (topic: string, key: Uint8Array, atMs: number, body: Pick<TestRecord, 'value' | 'headers'>): void => {
    const record = { key, ...timesAt(atMs), value: body.value, headers: body.headers };
    input.push({ topic, partition: partitionOf(key, world.partitions), record });
  };
  const shardsOf = (name: string): number => world.clusters.find((cluster) => cluster.name === name)?.shards ?? 1;
  const tallies = new Map<string, { cluster: string; replica: string; dueMs: number; parts: SamplesHeaders[] }>();
  const resumedAtMs = [0, ...world.outages.map(({ untilMs }) => untilMs)].map(
    (startMs) => requests.find(({ atMs }) => atMs >= startMs)?.atMs ?? Infinity,
  );
  const arrivalsMs = arrivalsOf(world.jump, requests);
  for (const [at, request] of requests.entries()) {
    const isResuming = resumedAtMs.some((atMs) => request.atMs >= atMs && request.atMs < atMs + RESUMING_MS);
    for (const { cluster, headers, body } of partsOf(request, shardsOf, isResuming, arrivalsMs[at] ?? NaN)) {
      const { shard } = headers;
      append(TOPICS.samples, keyOf(headers), request.atMs, {
        value: compress(body),
        headers: encodeSamplesHeaders(headers),
      });
      if (shard === undefined) continue;
      const dueMs = (Math.floor(request.atMs / HEARTBEAT_EVERY_MS) + 1) * HEARTBEAT_EVERY_MS;
      const name = `${cluster} ${request.replica.name} ${dueMs}`;
      const tally = tallies.get(name) ?? { cluster, replica: request.replica.name, dueMs, parts: [] };
      tallies.set(name, tally);
      tally.parts.push(headers);
    }
  }
  for (const { cluster, replica, dueMs, parts } of tallies.values()) {
    const heartbeat = { tenant: TENANT, cluster, replica, shards: shardsOf(cluster), ...totalsOf(parts), perShard: [] };
    append(TOPICS.heartbeats, clusterKey(TENANT, cluster), dueMs, heartbeatRecord.encode(heartbeat));
  }
  for (const cluster of world.clusters) {
    const topic = cluster.shards > 1 ? TOPICS.heartbeats : TOPICS.samples;
    for (const command of cluster.commands.filter(({ atMs }) => atMs < world.durationMs)) {
      append(topic, clusterKey(TENANT, cluster.name), command.atMs, commandOf(cluster, command));
    }
  }
  // Dedup appends empty requests to an idle partition by the wall clock, which hardly moves in a simulation.
  for (const atMs of ticksOf(world)) {
    const record = { ...clockRecord(shownMs(world.jump, 'ingest', atMs) / 1000), ...timesAt(atMs) };
    for (let partition = 0; partition < world.partitions; partition++)
      input.push({ topic: TOPICS.samples, partition, record });
  }
  return input.sort((x, y) => x.record.trueMs - y.record.trueMs);
}

/** Around a step of the clock, ticks come at their real rate. A longer pause would hide the step from dedup. */
function ticksOf({ durationMs, jump }: World): readonly number[] {
  const usualMs = Array.from(
    { length: Math.ceil(durationMs / TICK_EVERY_MS) },
    (_, n) => durationMs - n * TICK_EVERY_MS,
  );
  const stepsMs = jump === undefined ? [] : [jump.fromMs, jump.untilMs].filter((atMs) => atMs < durationMs - 1000);
  return [...usualMs, ...stepsMs.flatMap((atMs) => [atMs - 500, atMs + 500])];
}

function keyOf({ pair, shard }: SamplesHeaders): Uint8Array {
  if (pair === undefined) return unpairedKey(TENANT, 0);
  return shard === undefined ? clusterKey(TENANT, pair.cluster) : shardKey(TENANT, pair.cluster, shard);
}

interface Part {
  readonly cluster: string;
  readonly headers: SamplesHeaders;
  readonly body: Uint8Array;
}

/** Like ingest, this splits a request only if it has several clusters or shards. */
function groupsOf(request: Request, shardsOf: (cluster: string) => number): readonly Group[] {
  const { protocol, name: replica } = request.replica;
  const body = encode(protocol, bodyOf(request));
  const labels = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
  const cluster = request.samples[0]?.series.cluster ?? '';
  const isWhole = shardsOf(cluster) === 1 && request.samples.every(({ series }) => series.cluster === cluster);
  const shardingOf = (name: string): Sharding => ({ shards: shardsOf(name), by: 'target' });
  const result = isWhole
    ? scan(protocol, body, labels)
    : split(protocol, body, { ...labels, partitions: 1, shardingOf });
  if (!result.ok) throw new Error(result.problem.message);
  return 'groups' in result
    ? result.groups
    : [{ key: { kind: 'pair', cluster, replica }, body, summary: result.summary }];
}

function partsOf(
  request: Request,
  shardsOf: (cluster: string) => number,
  isResuming: boolean,
  arrivedMs: number,
): readonly Part[] {
  const { protocol } = request.replica;
  return groupsOf(request, shardsOf).map(({ key, body, summary }) => {
    if (key.kind !== 'pair') throw new Error('cannot ingest a request: a series belongs to no pair');
    const { minTimestampMs = 0, maxTimestampMs = 0, samples, downTargets, upSamples, downSamples } = summary;
    const runs = targetRuns(protocol, body, '__replica__');
    const headers: SamplesHeaders = {
      ...formatRuns(runs, minTimestampMs),
      tenant: TENANT,
      ...(key.replica !== '' && { pair: { cluster: key.cluster, replica: key.replica } }),
      protocol: protocol === 'v1' ? '1.0' : '2.0',
      span: { minTimestampMs, maxTimestampMs },
      receivedAtMs: T0 + arrivedMs,
      samples,
      downTargets,
      upSamples,
      downSamples,
      ...(isResuming ? { resumed: true } : {}),
      ...(key.shard === undefined ? {} : { shard: key.shard }),
    };
    return { cluster: key.cluster, headers, body };
  });
}

/** Prometheus writes one entry for each sample, and a vmagent's backlog has one for each series. */
function bodyOf({ replica, samples }: Request): readonly SeriesInput[] {
  const body: SeriesInput[] = [];
  const entries = new Map<Series, SeriesInput['samples'][number][]>();
  for (const { series, timestampMs, value, stale } of samples) {
    let entry = replica.agent === 'vmagent' ? entries.get(series) : undefined;
    if (entry === undefined || (entry.at(-1)?.timestampMs ?? 0) >= T0 + timestampMs) {
      entries.set(series, (entry = []));
      const labels = [
        { name: '__name__', value: series.name },
        ...(replica.name === '' ? [] : [{ name: '__replica__', value: replica.name }]),
        { name: 'cluster', value: series.cluster },
        { name: 'instance', value: 'host' },
        { name: 'job', value: series.job },
        ...(series.variant === undefined ? [] : [{ name: 'variant', value: series.variant }]),
      ];
      body.push({ labels, samples: entry });
    }
    entry.push({ timestampMs: T0 + timestampMs, value, stale });
  }
  return body;
}

function totalsOf(parts: readonly SamplesHeaders[]) {
  const sum = (count: (part: SamplesHeaders) => number | undefined): number =>
    parts.reduce((total, part) => total + (count(part) ?? 0), 0);
  return {
    samples: sum(({ samples }) => samples),
    upSamples: sum(({ upSamples }) => upSamples),
    downSamples: sum(({ downSamples }) => downSamples),
    minTimestampMs: Math.min(...parts.map(({ span }) => span?.minTimestampMs ?? Infinity)),
    maxTimestampMs: Math.max(...parts.map(({ span }) => span?.maxTimestampMs ?? -Infinity)),
    receivedFromMs: Math.min(...parts.map(({ receivedAtMs }) => receivedAtMs)),
    receivedUntilMs: Math.max(...parts.map(({ receivedAtMs }) => receivedAtMs)),
  };
}

function commandOf(cluster: Cluster, { atMs, command, replica }: Command): Pick<TestRecord, 'value' | 'headers'> {
  const { value, headers } = commandRecord.encode({
    id: `${command}@${atMs}`,
    tenant: TENANT,
    cluster: cluster.name,
    command,
    replica,
    by: 'operator',
    why: '',
    atMs: T0 + atMs,
    outcome: null,
    epoch: null,
    sourcePartition: null,
    sourceOffset: null,
  });
  return { value, headers: { ...headers, [HEADER.kind]: COMMAND_KIND } };
}
