import { type LogRecord, type OutgoingRecord, partitionOf } from '@tandem/log';
import { type Barrier, barrierRecord, type Shard, shardKey, shardRecord } from '@tandem/records';

import { fillsOf } from '../clusters/cluster-records.ts';
import type { ClusterName, SourcePosition } from '../core/records.ts';
import type { ElectedState } from '../election/cluster-state.ts';
import type { Election } from '../election/decide.ts';
import type { OpenSeam } from '../failover/open-seam.ts';
import type { StoredFills } from '../fill/cluster-fills.ts';
import type { ReplicaSteps } from './scrape-steps.ts';
import type { BarrierInput, ShardInput, ShardState } from './shard-state.ts';

export interface ShardName extends ClusterName {
  readonly shard: number;
}

/** A shard as stored in the `clusters` topic. */
export interface StoredShard extends ShardName, StoredFills {
  readonly state: ShardState;
  /** Seams that are open, oldest first. */
  readonly seams: readonly OpenSeam[];
  readonly steps: readonly ReplicaSteps[];
  /** The log time at which it was stored, Unix ms, or `-Infinity` if a version without fills stored it. */
  readonly atMs: number;
  /** The `samples` offset at which it was stored. */
  readonly sourceOffset: number;
}

type ForgetInput = ShardInput & { readonly kind: 'forget' };

interface ReceivedBarrier extends ShardName {
  readonly input: BarrierInput | ForgetInput;
}

/** Encodes a shard's state for the `clusters` topic. */
export function shardOutput(
  topic: string,
  { tenant, cluster, shard, state, seams, fills, watch, steps, atMs }: Omit<StoredShard, 'sourceOffset'>,
  source: SourcePosition,
): OutgoingRecord {
  return {
    topic,
    partition: source.partition,
    key: shardKey(tenant, cluster, shard),
    ...shardRecord.encode({
      tenant,
      cluster,
      shard,
      epoch: state.epoch,
      ...followedFields(state),
      sourceOffset: source.offset,
      seams: seams.map((seam) => ({ ...seam, fromOffset: seam.fromOffset ?? null })),
      atMs: Number.isFinite(atMs) ? atMs : null,
      fills,
      watch,
      steps,
    }),
  };
}

function followedFields(
  state: ShardState,
): Pick<Shard, 'replica' | 'waitingFromOffset' | 'doubtFromOffset' | 'doubtUntilMs'> {
  const nobody = { replica: null, waitingFromOffset: null, doubtFromOffset: null, doubtUntilMs: null };
  if (state.kind === 'waiting') return { ...nobody, waitingFromOffset: state.fromOffset ?? null };
  const { replica, doubt } = state;
  if (doubt === undefined) return { ...nobody, replica };
  return { ...nobody, replica, doubtFromOffset: doubt.fromOffset, doubtUntilMs: doubt.untilMs };
}

/** Decodes a shard's state, or returns an error message. */
export function readShard(record: Pick<LogRecord, 'value' | 'headers'>): StoredShard | string {
  const decoded = shardRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, shard, seams, steps, sourceOffset } = decoded.value;
  const state = toShardState(decoded.value);
  const atMs = decoded.value.atMs ?? -Infinity;
  return { tenant, cluster, shard, state, seams, steps, atMs, sourceOffset, ...fillsOf(decoded.value) };
}

function toShardState({ epoch, replica, waitingFromOffset, doubtFromOffset, doubtUntilMs }: Shard): ShardState {
  if (replica === null) {
    return { kind: 'waiting', epoch, ...(waitingFromOffset === null ? {} : { fromOffset: waitingFromOffset }) };
  }
  const isCertain = doubtFromOffset === null || doubtUntilMs === null;
  const doubt = isCertain ? {} : { doubt: { fromOffset: doubtFromOffset, untilMs: doubtUntilMs } };
  return { kind: 'following', epoch, replica, ...doubt };
}

/** Decodes a barrier, or returns an error message. */
export function readBarrier(record: Pick<LogRecord, 'value' | 'headers'>): ReceivedBarrier | string {
  const decoded = barrierRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, shard, epoch, replica, reason, electedAtMs, ...previous }: Barrier = decoded.value;
  if (replica === null && reason === FORGOTTEN_REASON) {
    return { tenant, cluster, shard, input: { kind: 'forget', epoch } };
  }
  const { previousReceivedAtMs, previousHighTimestampMs } = previous;
  const input: BarrierInput = {
    kind: 'barrier',
    epoch,
    electedAtMs,
    ...(replica === null ? {} : { replica }),
    ...(previousReceivedAtMs === null ? {} : { previousReceivedAtMs }),
    ...(previousHighTimestampMs === null ? {} : { previousHighTimestampMs }),
  };
  return { tenant, cluster, shard, input };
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
