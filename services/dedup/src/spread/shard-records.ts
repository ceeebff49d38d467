import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { barrierRecord, shardId, shardKey, shardRecord } from '@tandem/records';

import { decodeMerge, encodeMerge, type StoredMerge } from '../merge/stored-merge.ts';
import type { Stream, StreamState } from '../merge/stream.ts';
import type { ClusterName } from '../replica-record.ts';
import type { ShardInput, ShardState } from './shard-state.ts';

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
  /** The log time at which it was stored, Unix ms, or `-Infinity` if a change of layout stored it. */
  readonly atMs: number;
  /** The `samples` offset at which it was stored. */
  readonly sourceOffset: number;
}

/** Encodes a shard's state for the `clusters` topic. */
export function encodeShard(
  { tenant, cluster, shard, state, atMs, sourceOffset }: Omit<StoredShard, 'merge'>,
  merge: StreamState | undefined,
  behindMs: number | undefined,
): Pick<OutgoingRecord, 'value' | 'headers'> {
  return shardRecord.encode({
    tenant,
    cluster,
    shard,
    epoch: state.epoch,
    replica: state.kind === 'following' ? state.replica : null,
    waitingFromOffset: state.kind === 'waiting' ? (state.fromOffset ?? null) : null,
    sourceOffset,
    atMs: Number.isFinite(atMs) ? atMs : null,
    behindMs: behindMs === undefined ? null : Math.floor(behindMs),
    merge: encodeMerge(merge),
  });
}

/** Decodes a shard's state, or returns an error message. */
export function readShard(record: Pick<LogRecord, 'value' | 'headers'>): StoredShard | string {
  const decoded = shardRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, shard, sourceOffset, epoch, replica, waitingFromOffset: fromOffset } = decoded.value;
  const waiting = { kind: 'waiting', epoch, ...(fromOffset === null ? {} : { fromOffset }) } as const;
  const state: ShardState = replica === null ? waiting : { kind: 'following', epoch, replica };
  const merge = decodeMerge(decoded.value.merge);
  return { tenant, cluster, shard, state, merge, atMs: decoded.value.atMs ?? -Infinity, sourceOffset };
}

/** Decodes a barrier, or returns an error message. */
export function readBarrier(record: LogRecord): { readonly name: ShardName; readonly input: ShardInput } | string {
  const decoded = barrierRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, shard, epoch, replica, reason } = decoded.value;
  const name = { tenant, cluster, shard };
  if (replica !== null) return { name, input: { kind: 'barrier', epoch, replica } };
  return { name, input: { kind: reason === FORGOTTEN_REASON ? 'forget' : 'barrier', epoch } };
}

/** The reason in the barrier of a forgotten cluster. */
export const FORGOTTEN_REASON = 'forgotten';
