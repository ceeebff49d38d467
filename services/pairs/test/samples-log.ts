import { type OutgoingRecord, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import {
  clusterKey,
  type Command,
  COMMAND_KIND,
  commandRecord,
  encodeDedupedHeaders,
  encodeSamplesHeaders,
  type HaPair,
  HEADER,
  type MergeReason,
  type SampleSpan,
  shardKey,
} from '@tandem/records';
import { compress, encode, type SampleInput } from '@tandem/remote-write';

import { T0, TOPICS } from './ha-log.ts';

/** The labels of a series other than cluster and replica. */
export type Labels = Readonly<Record<string, string>>;

/** The cluster defaults to t/prod. */
export interface RecordOptions {
  readonly cluster?: string;
  readonly labels?: Labels;
  /** Replaces the encoded body. */
  readonly value?: Uint8Array;
  /** A tenant-specific replica label, which is added to the headers. */
  readonly replicaLabel?: string;
  /** The shard and partition, for a spread cluster. */
  readonly shard?: number;
  readonly partition?: number;
}

const SERIES: Labels = { __name__: 'load', instance: 'x:9100' };

/** A log with a manual clock. The record builders below default to partition 0. */
export class SamplesLog {
  readonly log: MemoryLog;
  readonly storage: MemoryLogStorage;
  nowMs = T0;

  constructor() {
    this.storage = new MemoryLogStorage(() => this.nowMs);
    this.log = new MemoryLog(this.storage);
  }

  async create(partitions = 1): Promise<this> {
    await this.log.createTopics(topicSettings({ prefix: 'tandem.', partitions }));
    return this;
  }

  /** Appends records at a time, ms after T0. @returns the offset of the first */
  async at(ms: number, ...records: readonly OutgoingRecord[]): Promise<number> {
    this.nowMs = T0 + ms;
    const [position] = await this.log.append(records);
    return position?.offset ?? -1;
  }
}

/** Builds a replica's `samples` record. */
export function samplesOutput(
  replica: string,
  samples: readonly SampleInput[],
  options: RecordOptions = {},
): OutgoingRecord {
  const { cluster = 'prod', labels = SERIES, partition = 0, shard, replicaLabel } = options;
  const pair = { cluster, replica };
  const value = options.value ?? bodyOf({ ...labels, cluster, [replicaLabel ?? '__replica__']: replica }, samples);
  const more = { ...(shard === undefined ? {} : { shard }), ...(replicaLabel === undefined ? {} : { replicaLabel }) };
  const headers = encodeSamplesHeaders({ ...commonOf(pair, samples), ...more, downTargets: [] });
  return { topic: TOPICS.samples, partition, key: keyOf(cluster, shard), value, headers };
}

/** Builds the `deduped` record for the `samples` record at `sourceOffset`. */
export function dedupedOutput(
  {
    replica,
    ...place
  }: {
    readonly replica: string;
    readonly epoch: number;
    readonly sourceOffset: number;
    readonly fill?: number;
    readonly reason?: MergeReason;
    readonly outOfOrder?: true;
  },
  samples: readonly SampleInput[],
  { cluster = 'prod', labels = SERIES, value, shard, partition = 0 }: RecordOptions = {},
): OutgoingRecord {
  const headers = encodeDedupedHeaders({
    ...commonOf({ cluster, replica }, samples),
    ...place,
    sourcePartition: partition,
  });
  const body = value ?? bodyOf({ ...labels, cluster }, samples);
  return { topic: TOPICS.deduped, partition, key: keyOf(cluster, shard), value: body, headers };
}

function keyOf(cluster: string, shard: number | undefined): Uint8Array {
  return shard === undefined ? clusterKey('t', cluster) : shardKey('t', cluster, shard);
}

/** Builds an operator command for `samples`, or its outcome for `commands`. */
export function commandOutput(
  topic: string,
  command: 'failover' | 'pin' | 'release',
  over: Partial<Command> = {},
): OutgoingRecord {
  const { value, headers } = commandRecord.encode({
    id: 'one',
    tenant: 't',
    cluster: 'prod',
    command,
    replica: command === 'release' ? null : 'b',
    by: 'somebody',
    why: '',
    atMs: T0,
    outcome: null,
    epoch: null,
    sourcePartition: null,
    sourceOffset: null,
    ...over,
  });
  const kind = topic === TOPICS.samples ? { [HEADER.kind]: COMMAND_KIND } : {};
  return { topic, partition: 0, key: clusterKey('t', 'prod'), value, headers: { ...headers, ...kind } };
}

/** A sample, its time in ms after T0. */
export function sample(ms: number, value: number | 'stale' = 1): SampleInput {
  return value === 'stale' ? { timestampMs: T0 + ms, value: NaN, stale: true } : { timestampMs: T0 + ms, value };
}

function bodyOf(labels: Labels, samples: readonly SampleInput[]): Uint8Array {
  const series = { labels: Object.entries(labels).map(([name, value]) => ({ name, value })), samples };
  return compress(encode('v1', [series]));
}

function commonOf(pair: HaPair, samples: readonly SampleInput[]) {
  const times = samples.map(({ timestampMs }) => timestampMs);
  const span: SampleSpan = { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) };
  const protocol = '1.0' as const;
  return {
    tenant: 't',
    pair,
    protocol,
    samples: samples.length,
    receivedAtMs: T0,
    ...(times.length > 0 ? { span } : {}),
  };
}
