import { encodeLife, ReplicaLife } from '@tandem/dedup/election';
import { type OutgoingRecord, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import {
  type Agent,
  agentKey,
  agentRecord,
  type Cluster,
  clusterKey,
  clusterRecord,
  type Election,
  electionRecord,
  type Shard,
  shardKey,
  shardRecord,
} from '@tandem/records';

import { haTopics, type HaTopics } from '../src/topics.ts';

/** Log time in these tests. */
export const T0 = Date.UTC(2026, 2, 1, 12);
export const TOPICS: HaTopics = haTopics('tandem.');

/** A log in memory with all topics, four partitions each. */
export async function emptyLog(now: () => number = () => T0): Promise<MemoryLog> {
  const log = new MemoryLog(new MemoryLogStorage(now));
  await log.createTopics(topicSettings({ prefix: 'tandem.', partitions: 4 }));
  return log;
}

const CLUSTER = {
  tenant: 't',
  cluster: 'prod',
  epoch: 1,
  replica: 'a',
  electedAtMs: T0,
  receivedAtMs: T0 + 1000,
  failoverTimeoutMs: 30_000,
  fromTimestampMs: null,
  sourceOffset: 7,
};

/** Builds a `clusters` record. By default, replica a of t/prod was elected at T0 and seen a second later. */
export function clusterOutput(over: Partial<Cluster> = {}, partition = 0): OutgoingRecord {
  // Fields with a schema default can be omitted.
  const fields: object = { ...CLUSTER, heardAtMs: over.receivedAtMs ?? CLUSTER.receivedAtMs, ...over };
  const value = fields as Cluster;
  const key = clusterKey(value.tenant, value.cluster);
  return { topic: TOPICS.clusters, partition, key, ...clusterRecord.encode(value) };
}

/** Returns a replica as `clusters` has it. Its newest sample is as old as its last record. */
export function storedReplica(
  replica: string,
  lastRecordMs: number,
  over: Partial<ReplicaLife> = {},
): Cluster['replicas'][number] {
  const life = new ReplicaLife(replica);
  life.begin(lastRecordMs, 0);
  return encodeLife(Object.assign(life, { highMs: lastRecordMs }, over));
}

const SHARD = {
  tenant: 't',
  cluster: 'prod',
  shard: 0,
  epoch: 1,
  replica: 'a',
  sourceOffset: 7,
  waitingFromOffset: null,
  atMs: T0,
  behindMs: null,
  merge: null,
};

/** Builds a shard's `clusters` record. By default, shard 0 of t/prod follows replica a. */
export function shardOutput(over: Partial<Shard> = {}, partition = 0): OutgoingRecord {
  const value: Shard = { ...SHARD, ...over };
  const key = shardKey(value.tenant, value.cluster, value.shard);
  return { topic: TOPICS.clusters, partition, key, ...shardRecord.encode(value) };
}

/** Builds the `clusters` record of a single agent of tenant t, which has been sending since T0. */
export function agentOutput(cluster: string, over: Partial<Agent> = {}): OutgoingRecord {
  const sending = { standing: 'sending', sinceMs: T0, heardAtMs: T0, pausesMs: [], upAtMs: null, unheardMs: null };
  const record = agentRecord.encode({ tenant: 't', cluster, ...sending, ...over });
  return { topic: TOPICS.clusters, partition: 0, key: agentKey('t', cluster), ...record };
}

const ELECTION = {
  tenant: 't',
  cluster: 'prod',
  epoch: 1,
  replica: 'a',
  reason: 'first-seen',
  electedAtMs: T0,
  fromTimestampMs: null,
  previousReplica: null,
  previousReceivedAtMs: null,
  sourcePartition: 0,
  sourceOffset: 7,
};

/** Builds an `elections` record. By default it is the first election of t/prod, at T0. */
export function electionOutput(over: Partial<Election> = {}, partition = 0): OutgoingRecord {
  const fields: object = { ...ELECTION, ...over };
  const value = fields as Election;
  const key = clusterKey(value.tenant, value.cluster);
  return { topic: TOPICS.elections, partition, key, ...electionRecord.encode(value) };
}
