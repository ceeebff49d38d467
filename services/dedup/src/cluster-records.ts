import { type ClusterState, type ElectedState, type ReplicaSight } from './election/cluster-state.ts';
import { type Election } from './election/decide.ts';
import { type LeaseClaim } from '@tandem/leases';
import { type SenderReport } from './election/sender-watch.ts';
import { clusterId, clusterKey, clusterRecord, electionRecord, type Cluster } from '@tandem/records';
import { type LogRecord, type OutgoingRecord } from '@tandem/log';

import { type StoredFills } from './fill/cluster-fills.ts';
import { fillsOf } from './fill/stored-fills.ts';
import { type OpenSeam } from './seam/open-seam.ts';

export interface ClusterName {
  readonly tenant: string;
  readonly cluster: string;
}

export interface SourcePosition {
  readonly partition: number;
  readonly offset: number;
}

/** A cluster as read from the `clusters` topic. */
export interface StoredCluster extends ClusterName, StoredFills {
  readonly state: ClusterState;
  /** The number of shards, which is 1 for an ordinary cluster. */
  readonly shards: number;
  /** Seams that are open, oldest first. */
  readonly seams: readonly OpenSeam[];
  /** The offset of the input record at which this state was stored. */
  readonly sourceOffset: number;
}

/** A cluster as written to the `clusters` topic. */
export interface WrittenCluster extends Omit<StoredCluster, 'sourceOffset'> {
  /** The current failover timeout, or `null` when vacant. It is informational and is not read back. */
  readonly failoverTimeoutMs: number | null;
  /** The verdicts on its senders, which are also informational. */
  readonly verdicts: readonly SenderReport[];
}

/** Encodes an election for the `elections` topic. */
export function electionOutput(
  topic: string,
  name: ClusterName,
  election: Election,
  source: SourcePosition,
): OutgoingRecord {
  return {
    topic,
    partition: source.partition,
    key: clusterKey(name.tenant, name.cluster),
    ...electionRecord.encode({
      tenant: name.tenant,
      cluster: name.cluster,
      epoch: election.epoch,
      replica: election.replica,
      reason: election.reason,
      electedAtMs: election.electedAtMs,
      fromTimestampMs: election.fromTimestampMs,
      previousReplica: election.previous?.replica ?? null,
      previousReceivedAtMs: election.previous?.receivedAtMs ?? null,
      previousHighTimestampMs: election.previous?.highTimestampMs ?? null,
      detail: election.detail ?? null,
      sourcePartition: source.partition,
      sourceOffset: source.offset,
    }),
  };
}

/** Encodes a cluster's state for the `clusters` topic. */
export function clusterOutput(
  topic: string,
  { tenant, cluster, state, seams, fills, watch, shards, failoverTimeoutMs, verdicts }: WrittenCluster,
  source: SourcePosition,
): OutgoingRecord {
  const { epoch, fromTimestampMs, heardAtMs } = state;
  return {
    topic,
    partition: source.partition,
    key: clusterKey(tenant, cluster),
    ...clusterRecord.encode({
      tenant,
      cluster,
      epoch,
      fromTimestampMs,
      heardAtMs,
      ...(state.kind === 'elected' ? standingOf(state) : VACANT),
      failoverTimeoutMs,
      sourceOffset: source.offset,
      seams,
      fills,
      watch,
      shards,
      verdicts,
    }),
  };
}

const VACANT = {
  replica: null,
  electedAtMs: null,
  receivedAtMs: null,
  silentMs: 0,
  pinned: false,
  activeMs: 0,
  handedOverAtMs: null,
  replicas: [],
};

function standingOf(state: ElectedState) {
  const { replica, electedAtMs, receivedAtMs, silentMs, pinned, activeMs, handedOverAtMs } = state;
  const replicas = state.replicas.map((sight) => ({ ...sight, highTimestampMs: sight.highTimestampMs ?? null }));
  return { replica, electedAtMs, receivedAtMs, silentMs, pinned, activeMs, handedOverAtMs, replicas };
}

/** Decodes a cluster's state, or returns an error message. */
export function readCluster(record: Pick<LogRecord, 'value' | 'headers'>): StoredCluster | string {
  const decoded = clusterRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, sourceOffset, seams, shards } = decoded.value;
  return { tenant, cluster, sourceOffset, seams, shards, ...fillsOf(decoded.value), state: stateOf(decoded.value) };
}

function stateOf(stored: Cluster): ClusterState {
  const { epoch, replica, fromTimestampMs, electedAtMs, receivedAtMs, silentMs, pinned } = stored;
  if (replica === null || electedAtMs === null || receivedAtMs === null) {
    return { kind: 'vacant', epoch, fromTimestampMs, heardAtMs: stored.heardAtMs ?? 0 };
  }
  return {
    kind: 'elected',
    epoch,
    replica,
    electedAtMs,
    receivedAtMs,
    heardAtMs: stored.heardAtMs ?? receivedAtMs,
    silentMs,
    pinned,
    announcedAtMs: stored.heardAtMs ?? receivedAtMs,
    fromTimestampMs,
    activeMs: stored.activeMs,
    handedOverAtMs: stored.handedOverAtMs,
    replicas: stored.replicas.map(sightOf),
  };
}

function sightOf({ highTimestampMs, ...sight }: Cluster['replicas'][number]): ReplicaSight {
  return highTimestampMs === null ? sight : { ...sight, highTimestampMs };
}

export function leaseOf(
  name: ClusterName,
  state: Extract<ClusterState, { kind: 'elected' }>,
  owner: string,
): LeaseClaim {
  const { replica, epoch, electedAtMs, receivedAtMs } = state;
  return { cluster: clusterId(name.tenant, name.cluster), replica, epoch, owner, electedAtMs, receivedAtMs };
}
