import { type LogRecord, type OutgoingRecord, partitionOf } from '@tandem/log';
import { type Barrier, barrierRecord, headersOf, type Shard, shardId, shardKey, shardRecord } from '@tandem/records';

import type { ElectedState } from '../election/cluster-state.ts';
import type { Election } from '../election/decide.ts';
import { decodeMerge, encodeMerge, type StoredMerge } from '../merge/stored-merge.ts';
import type { Stream, StreamState } from '../merge/stream.ts';
import type { ClusterName, SourcePosition } from '../replica-record.ts';
import type { BarrierInput, ShardInput, ShardState } from './shard-state.ts';

export interface ShardName extends ClusterName {
  readonly shard: number;
}

export function shardStream({ tenant, cluster, shard }: ShardName): Stream {
  return {
    id: shardId(tenant, cluster, shard),
    name: { tenant, cluster },
    shard,
    key: shardKey(tenant, cluster, shard),
  };
}

/** A shard as stored in the `clusters` topic. */
export interface StoredShard extends ShardName {
  readonly state: ShardState;
  readonly merge: StoredMerge;
  /** The log time at which it was stored, Unix ms, or `-Infinity` if a version without fills stored it. */
  readonly atMs: number;
  /** The `samples` offset at which it was stored. */
  readonly sourceOffset: number;
}

type WrittenShard = Omit<StoredShard, 'sourceOffset' | 'merge'> & { readonly behindMs?: number | undefined };
type ForgetInput = ShardInput & { readonly kind: 'forget' };

interface ReceivedBarrier extends ShardName {
  readonly input: BarrierInput | ForgetInput;
}

/** Encodes a shard's state for the `clusters` topic. */
export function shardOutput(
  topic: string,
  { tenant, cluster, shard, state, atMs, behindMs }: WrittenShard,
  merge: StreamState | undefined,
  source: SourcePosition,
): OutgoingRecord {
  const { fields, headers } = encodeMerge(merge);
  const record = shardRecord.encode({
    tenant,
    cluster,
    shard,
    epoch: state.epoch,
    replica: state.kind === 'following' ? state.replica : null,
    waitingFromOffset: state.kind === 'waiting' ? (state.fromOffset ?? null) : null,
    sourceOffset: source.offset,
    atMs: Number.isFinite(atMs) ? atMs : null,
    ...fields,
    // Only earlier versions use these fields.
    seams: [],
    doubtFromOffset: null,
    doubtUntilMs: null,
    steps: [],
  });
  const key = shardKey(tenant, cluster, shard);
  return {
    topic,
    partition: source.partition,
    key,
    value: record.value,
    headers: { ...record.headers, ...headers, ...headersOf({ behindMs }) },
  };
}

/** Decodes a shard's state, or returns an error message. */
export function readShard(record: Pick<LogRecord, 'value' | 'headers'>): StoredShard | string {
  const decoded = shardRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, shard, steps, sourceOffset } = decoded.value;
  const state = toShardState(decoded.value);
  const merge = decodeMerge(decoded.value, record.headers, steps);
  return { tenant, cluster, shard, state, merge, atMs: decoded.value.atMs ?? -Infinity, sourceOffset };
}

function toShardState({ epoch, replica, waitingFromOffset }: Shard): ShardState {
  if (replica !== null) return { kind: 'following', epoch, replica };
  return { kind: 'waiting', epoch, ...(waitingFromOffset === null ? {} : { fromOffset: waitingFromOffset }) };
}

/** Decodes a barrier, or returns an error message. */
export function readBarrier(record: Pick<LogRecord, 'value' | 'headers'>): ReceivedBarrier | string {
  const decoded = barrierRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, shard, epoch, replica, reason }: Barrier = decoded.value;
  if (replica === null && reason === FORGOTTEN_REASON) {
    return { tenant, cluster, shard, input: { kind: 'forget', epoch } };
  }
  return { tenant, cluster, shard, input: { kind: 'barrier', epoch, ...(replica === null ? {} : { replica }) } };
}

/** The reason in the barrier of a forgotten cluster. */
export const FORGOTTEN_REASON = 'forgotten';

/** The election or vacancy that barriers announce to a cluster's shards. */
export interface BarrierContent {
  readonly epoch: number;
  /** This is `null` if the cluster is vacant. */
  readonly replica: string | null;
  readonly reason: string;
  /** Log time, Unix ms. */
  readonly electedAtMs: number;
  readonly previous?: Election['previous'];
}

interface ShardLayout {
  /** Full name of the topic `samples`. */
  readonly topic: string;
  /** Its number of partitions. */
  readonly partitions: number;
  readonly shards: number;
}

/** Repeats the current election for newly added shards. */
export function currentElection({ epoch, replica, electedAtMs }: ElectedState): BarrierContent {
  return { epoch, replica, reason: 'shards', electedAtMs };
}

/** Encodes one barrier for each shard, addressed to the shard's partition. */
export function barrierOutputs(
  { tenant, cluster }: ClusterName,
  content: BarrierContent,
  { topic, partitions, shards }: ShardLayout,
  source: SourcePosition,
): readonly OutgoingRecord[] {
  const { epoch, replica, reason, electedAtMs, previous } = content;
  return Array.from({ length: shards }, (_, shard) => {
    const key = shardKey(tenant, cluster, shard);
    const barrier = barrierRecord.encode({
      tenant,
      cluster,
      shard,
      epoch,
      replica,
      reason,
      electedAtMs,
      previousReplica: previous?.replica ?? null,
      previousReceivedAtMs: previous?.receivedAtMs ?? null,
      previousHighTimestampMs: previous?.highTimestampMs ?? null,
      sourcePartition: source.partition,
      sourceOffset: source.offset,
    });
    return { topic, partition: partitionOf(key, partitions), key, ...barrier };
  });
}
