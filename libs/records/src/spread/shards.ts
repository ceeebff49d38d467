import { AvroRecord, KindRecord } from '../avro/avro-record.ts';
import * as schemas from '../generated/schemas.ts';
import { clusterIdOf } from '../keys.ts';

/** A cluster that is too big for one partition. */
export interface SpreadCluster {
  readonly tenant: string;
  readonly cluster: string;
  /** A power of two; 1 is the same as not being listed. */
  readonly shards: number;
  /** What is hashed into the shards. The default is `series`. */
  readonly by?: 'target' | 'series';
}

/** Returns a cluster's entry in the list, or one with a single shard. */
export function spreadOf(list: readonly SpreadCluster[], tenant: string, cluster: string): SpreadCluster {
  return list.find((entry) => entry.cluster === cluster && entry.tenant === tenant) ?? { tenant, cluster, shards: 1 };
}

/** Returns a cluster's shard count, which is 1 if it is not spread. */
export type ShardsOf = (tenant: string, cluster: string) => number;

/** Builds the shard count lookup. With an empty list, lookups allocate nothing. */
export function shardCountLookup(list: readonly SpreadCluster[]): ShardsOf {
  if (list.length === 0) return () => 1;
  const shards = new Map(list.map((entry) => [clusterIdOf(entry.tenant, entry.cluster), entry.shards]));
  return (tenant, cluster) => shards.get(clusterIdOf(tenant, cluster)) ?? 1;
}

/** Returns `tenant/cluster/shard`, which identifies one shard of a spread cluster. */
export function shardId(tenant: string, cluster: string, shard: number): string {
  return `${clusterIdOf(tenant, cluster)}/${shard}`;
}

const encoder = new TextEncoder();

/** Key of a shard's records in `samples`, `deduped` and `clusters`. */
export function shardKey(tenant: string, cluster: string, shard: number): Uint8Array {
  return encoder.encode(shardId(tenant, cluster, shard));
}

/** Heartbeats in the topic `heartbeats`, which also carries commands. */
export const heartbeatRecord = new AvroRecord<schemas.Heartbeat>(schemas.HEARTBEAT);

/** Barriers carry a spread cluster's elections to its shards, in band in `samples`. */
export const barrierRecord = new KindRecord<schemas.Barrier>('barrier', schemas.BARRIER);

/** The election that each shard follows, in `clusters`. */
export const shardRecord = new KindRecord<schemas.Shard>('shard', schemas.SHARD);
