import type { LeaseClaim } from '@tandem/leases';
import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { type Barrier, type Cluster, clusterIdOf, clusterKey, clusterRecord } from '@tandem/records';

import { type ClusterState, type ElectedState, hostingOf } from '../election/cluster-state.ts';
import type { Election } from '../election/decide.ts';
import { Replicas } from '../election/replicas.ts';
import { decodeLife, encodeLife } from '../election/stored-lives.ts';
import type { StoredSites } from '../guests/sites.ts';
import { decodeMerge, encodeMerge, type StoredMerge } from '../merge/stored-merge.ts';
import type { StreamState } from '../merge/stream.ts';
import type { ClusterName, SourcePosition } from '../replica-record.ts';
import type { SenderReport } from '../senders/sender-watch.ts';
import type { ShardName } from '../spread/shard-records.ts';

/** A cluster as read from the `clusters` topic. */
export interface StoredCluster extends ClusterName {
  readonly state: ClusterState;
  /** The number of shards, which is 1 for an ordinary cluster. */
  readonly shards: number;
  readonly merge: StoredMerge;
  /** The offset of the input record at which this state was stored. */
  readonly sourceOffset: number;
  /** For how long it has been silent, if it is. */
  readonly unheardMs?: number | undefined;
  readonly sites?: StoredSites | undefined;
}

/** A cluster as written to the `clusters` topic. */
export interface WrittenCluster extends Omit<StoredCluster, 'sourceOffset' | 'shards' | 'merge'> {
  /** A spread cluster has none, because each shard is merged by itself. */
  readonly merge?: StreamState | undefined;
  readonly shards?: number | undefined;
  /** How far it is complete while it is behind, Unix ms. The shards of a spread cluster have their own. */
  readonly behindMs?: number | undefined;
  /** The current failover timeout, or `null` when vacant. It is informational and is not read back. */
  readonly failoverTimeoutMs: number | null;
  /** The verdicts on its senders, which are also informational. */
  readonly verdicts: readonly SenderReport[];
}

/** Returns the fields in which an election and a barrier name the previous replica and the record that caused them. */
export function causeFields(
  previous: Election['previous'],
  source: SourcePosition,
): Omit<Barrier, keyof ShardName | keyof Election> {
  return {
    previousReplica: previous?.replica ?? null,
    previousReceivedAtMs: previous?.receivedAtMs ?? null,
    previousHighTimestampMs: previous?.highTimestampMs ?? null,
    sourcePartition: source.partition,
    sourceOffset: source.offset,
  };
}

/** Encodes a cluster's state for the `clusters` topic. */
export function clusterOutput(topic: string, written: WrittenCluster, source: SourcePosition): OutgoingRecord {
  const { tenant, cluster, state, merge, shards = 1, failoverTimeoutMs, verdicts, behindMs, unheardMs } = written;
  const record = clusterRecord.encode({
    tenant,
    cluster,
    ...VACANT,
    ...state,
    replicas: state.replicas.all.map(encodeLife),
    failoverTimeoutMs,
    sourceOffset: source.offset,
    shards,
    verdicts,
    unheardMs: unheardMs ?? null,
    behindMs: behindMs === undefined ? null : Math.floor(behindMs),
    hasSenders: state.own !== null,
    own: state.own ?? null,
    upAtMs: state.upAtMs ?? null,
    lastTarget: state.lastTarget ?? null,
    merge: encodeMerge(merge),
    sites: written.sites ?? null,
  });
  return { topic, partition: source.partition, key: clusterKey(tenant, cluster), ...record };
}

const VACANT = {
  replica: null,
  electedAtMs: null,
  receivedAtMs: null,
  silentMs: 0,
  pinned: false,
  activeMs: 0,
  handedOverAtMs: null,
};

/** Decodes a cluster's state, or returns an error message. */
export function readCluster(record: Pick<LogRecord, 'value' | 'headers'>): StoredCluster | string {
  const decoded = clusterRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, sourceOffset, shards, unheardMs, sites } = decoded.value;
  const state = toClusterState(decoded.value);
  const merge = decodeMerge(decoded.value.merge);
  return {
    tenant,
    cluster,
    sourceOffset,
    shards,
    merge,
    state,
    unheardMs: unheardMs ?? undefined,
    sites: sites ?? undefined,
  };
}

function toClusterState(stored: Cluster): ClusterState {
  const { epoch, replica, fromTimestampMs, electedAtMs, receivedAtMs, heardAtMs, silentMs, pinned, activeMs } = stored;
  const hosting = hostingOf({
    own: stored.hasSenders ? (stored.own ?? undefined) : null,
    lastTarget: stored.lastTarget ?? undefined,
    upAtMs: stored.upAtMs ?? undefined,
  });
  const replicas = new Replicas(stored.replicas.map(decodeLife));
  const known = { epoch, fromTimestampMs, heardAtMs, replicas, ...hosting };
  if (replica === null || electedAtMs === null || receivedAtMs === null) return { kind: 'vacant', ...known };
  const times = { electedAtMs, receivedAtMs, announcedAtMs: heardAtMs, handedOverAtMs: stored.handedOverAtMs };
  return { kind: 'elected', ...known, ...times, replica, silentMs, pinned, activeMs };
}

export function leaseOf(name: ClusterName, state: ElectedState, owner: string): LeaseClaim {
  const { replica, epoch, electedAtMs, receivedAtMs } = state;
  return { cluster: clusterIdOf(name.tenant, name.cluster), replica, epoch, owner, electedAtMs, receivedAtMs };
}
