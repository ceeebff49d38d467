import { type ElectedState } from '../election/cluster-state.ts';
import { type Election } from '../election/decide.ts';
import { barrierRecord, shardKey } from '@tandem/records';
import { partitionOf, type OutgoingRecord } from '@tandem/log';

import { type ClusterName, type SourcePosition } from '../cluster-records.ts';

/** The reason in the barrier of a forgotten cluster. */
export const FORGOTTEN_REASON = 'forgotten';

/** The election or vacancy that barriers announce to a cluster's shards. */
export interface Turn {
  readonly epoch: number;
  /** This is `null` if the cluster is vacant. */
  readonly replica: string | null;
  readonly reason: string;
  /** Log time, Unix ms. */
  readonly electedAtMs: number;
  readonly previous?: Election['previous'];
}

export interface ShardPlaces {
  /** Full name of the topic `samples`. */
  readonly topic: string;
  /** Its number of partitions. */
  readonly partitions: number;
  readonly shards: number;
}

/** Repeats the current election for newly added shards. */
export function standingTurn({ epoch, replica, electedAtMs }: ElectedState): Turn {
  return { epoch, replica, reason: 'shards', electedAtMs };
}

/** Encodes one barrier for each shard, addressed to the shard's partition. */
export function barrierOutputs(
  { tenant, cluster }: ClusterName,
  turn: Turn,
  { topic, partitions, shards }: ShardPlaces,
  source: SourcePosition,
): readonly OutgoingRecord[] {
  const { epoch, replica, reason, electedAtMs, previous } = turn;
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
