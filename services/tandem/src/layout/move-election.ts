import { clusterKey, clusterRecord, shardKey, shardRecord, type Cluster } from '@tandem/records';
import { partitionOf, type LogRecord, type OutgoingRecord } from '@tandem/log';

import { type MovedCluster } from './carry-shards.ts';

/** A cluster that is elected from another topic from now on, because it is spread, or is no more. */
export interface MovedElection extends MovedCluster {
  /** The newest sample of each replica, Unix ms: what it sends next does not look as if it had lost scrapes. */
  readonly highs: ReadonlyMap<string, number>;
}

/** Where what is written down goes. */
export interface ElectionPlace {
  /** The topic `clusters` in the driver. */
  readonly topic: string;
  readonly partitions: number;
  /** The first offset of a partition that is written to from now on. */
  readonly beginOf: (topic: 'samples' | 'heartbeats', partition: number) => number;
}

/** Whether a cluster is elected from another topic than before. */
export function isElectedElsewhere({ before, after }: MovedCluster): boolean {
  return before > 1 !== after > 1;
}

/**
 * What is written down of a cluster that is elected from another topic: the election stands, and its shards follow it. `undefined`: it
 * cannot be read.
 *
 * @param record its record in `clusters`
 */
export function movedElection(
  record: LogRecord,
  { after, highs }: MovedElection,
  { topic, partitions, beginOf }: ElectionPlace,
): readonly OutgoingRecord[] | undefined {
  const decoded = clusterRecord.decode(record);
  if (!decoded.ok) return undefined;
  const { tenant, cluster, epoch, replica, replicas } = decoded.value;
  const key = clusterKey(tenant, cluster);
  const partition = partitionOf(key, partitions);
  const moved: Cluster = {
    ...decoded.value,
    shards: after,
    sourceOffset: beginOf(after > 1 ? 'heartbeats' : 'samples', partition) - 1,
    // Their offsets are of records that are elsewhere now, and everything up to here has come out.
    seams: [],
    fills: [],
    watch: null,
    replicas: replicas.map((one) => ({ ...one, highTimestampMs: highs.get(one.replica) ?? one.highTimestampMs })),
  };
  const shards = replica === null || after === 1 ? [] : Array.from({ length: after }, (_, shard) => shard);
  const nothing = { seams: [], fills: [], watch: null, steps: [], atMs: null, waitingFromOffset: null };
  return [
    { topic, partition, key, ...clusterRecord.encode(moved) },
    ...shards.map((shard): OutgoingRecord => {
      const ownKey = shardKey(tenant, cluster, shard);
      const place = partitionOf(ownKey, partitions);
      const sourceOffset = beginOf('samples', place) - 1;
      const follows = {
        tenant,
        cluster,
        shard,
        epoch,
        replica,
        sourceOffset,
        doubtFromOffset: null,
        doubtUntilMs: null,
      };
      return { topic, partition: place, key: ownKey, ...shardRecord.encode({ ...nothing, ...follows }) };
    }),
  ];
}
