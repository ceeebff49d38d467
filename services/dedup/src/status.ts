import { scoresOf, type ReplicaScore } from './election/score.ts';
import { type ClusterState, type ElectedState, type ReplicaSight } from './election/cluster-state.ts';
import { type SenderReport } from './election/sender-watch.ts';

import { type ClusterName } from './cluster-records.ts';
import { type PartitionState } from './partition-state.ts';
import { type UnpairedStatus } from './senders/unpaired-watch.ts';
import { type SenderWatches } from './senders/sender-watches.ts';
import { type ShardName } from './spread/shard-records.ts';

/** A cluster as this instance sees it. */
export interface ClusterStatus extends ClusterName {
  /** The input partition that holds the cluster's election. */
  readonly partition: number;
  /** Shards that follow its elections; absent: it is not spread. */
  readonly shards?: number;
  readonly epoch: number;
  /** The elected replica, unless the cluster is vacant. */
  readonly elected?: {
    readonly replica: string;
    /** Log times, Unix ms. */
    readonly sinceMs: number;
    readonly receivedAtMs: number;
    /** Whether an operator has pinned the replica. */
    readonly pinned: boolean;
    /** The configured or learned failover timeout. */
    readonly failoverTimeoutMs: number;
  };
  /** The cluster's open fill, if any. */
  readonly fill?: FillStatus;
  /** The replicas seen since shortly before this instance took the partition over. */
  readonly replicas: readonly ReplicaStatus[];
}

/** Targets that are filled from a standby, because the elected replica cannot scrape them. */
export interface FillStatus {
  readonly standby: string;
  readonly targets: number;
  /** Log time, Unix ms. */
  readonly sinceMs: number;
}

/** A shard of a spread cluster, in a partition this instance holds. */
export interface ShardStatus extends ShardName {
  /** The partition of `samples`. */
  readonly partition: number;
  /** The epoch of the latest election that has reached the shard, or 0. */
  readonly epoch: number;
  /** The elected replica. Without one, records wait for an election. */
  readonly elected?: string;
  readonly fill?: FillStatus;
}

/** A replica's latest activity and score, and its verdict once it has one. */
export type ReplicaStatus = Omit<ReplicaSight, 'health'> &
  ReplicaScore &
  Partial<Pick<SenderReport, 'verdict' | 'aheadMs'>>;

/** A partition this instance holds. */
export interface PartitionStatus {
  readonly partition: number;
  /** `taking-over` while its state is rebuilt. */
  readonly phase: 'taking-over' | 'running';
  /** Committed position, and the end of the partition when it was last read. */
  readonly position: number;
  readonly end: number;
  /** The number of clusters that are catching up. */
  readonly catchingUp: number;
}

/** A `heartbeats` partition that this instance holds. */
export type ElectorStatus = Omit<PartitionStatus, 'catchingUp'>;

export interface DedupStatus {
  readonly instance: string;
  readonly partitions: readonly PartitionStatus[];
  /** The list is empty if no cluster is spread. */
  readonly electors: readonly ElectorStatus[];
  readonly clusters: readonly ClusterStatus[];
  /** The shards held here. Other instances may hold other shards of the same cluster. */
  readonly shards: readonly ShardStatus[];
  /** The senders that lack the cluster or the replica label. Times are log times, Unix ms. */
  readonly senders: readonly UnpairedStatus[];
  /** One message for each problem that does not stop processing. */
  readonly degraded: readonly string[];
}

interface ElectedHere extends Pick<PartitionState, 'elections' | 'names'> {
  readonly fills?: PartitionState['fills'];
  /** Of spread clusters. */
  readonly shards?: ReadonlyMap<string, number>;
}

export function clusterStatuses(
  partition: number,
  { elections, names, fills, shards }: ElectedHere,
  watches: SenderWatches,
): readonly ClusterStatus[] {
  const statuses: ClusterStatus[] = [];
  for (const { cluster, state } of elections.entries()) {
    const name = names.get(cluster);
    if (name === undefined) continue;
    const status = statusOf(state, elections.failoverTimeoutMs({ tenant: name.tenant, cluster, state }));
    const reports = new Map(watches.reports(cluster).map(({ replica, ...report }) => [replica, report]));
    const replicas = status.replicas.map((sight) => ({ ...sight, ...reports.get(sight.replica) }));
    const spread = shards?.get(cluster);
    const more = { ...(spread === undefined ? {} : { shards: spread }), ...fillStatus(fills, cluster) };
    statuses.push({ ...name, partition, ...more, ...status, replicas });
  }
  return statuses;
}

/** Describes the clusters that cannot fail over because their silent replica is pinned. */
export function silentPins(clusters: readonly ClusterStatus[]): readonly string[] {
  return clusters.flatMap(({ tenant, cluster, elected, replicas }) => {
    if (elected?.pinned !== true) return [];
    const heardAtMs = Math.max(...replicas.map(({ lastRecordMs }) => lastRecordMs));
    if (heardAtMs - elected.receivedAtMs < elected.failoverTimeoutMs) return [];
    const which = `cluster "${cluster}" of tenant "${tenant}"`;
    return [`nothing comes out of ${which}: "${elected.replica}" is silent, and pinned (tandem ha release)`];
  });
}

export function shardStatuses(
  partition: number,
  { shards, fills }: Pick<PartitionState, 'shards' | 'fills'>,
): readonly ShardStatus[] {
  return Array.from(shards, ([id, { name, state }]) => ({
    ...name,
    partition,
    epoch: state.epoch,
    ...(state.kind === 'following' ? { elected: state.replica } : {}),
    ...fillStatus(fills, id),
  }));
}

function fillStatus(fills: PartitionState['fills'] | undefined, id: string): { readonly fill?: FillStatus } {
  const open = fills?.open(id);
  if (open === undefined) return {};
  return { fill: { standby: open.standby, targets: open.targets.size, sinceMs: open.openedAtMs } };
}

function statusOf(
  state: ClusterState,
  failoverTimeoutMs: number | null,
): Pick<ClusterStatus, 'epoch' | 'elected' | 'replicas'> {
  if (state.kind === 'vacant' || failoverTimeoutMs === null) return { epoch: state.epoch, replicas: [] };
  const { epoch, replica, electedAtMs, receivedAtMs, pinned } = state;
  const elected = { replica, sinceMs: electedAtMs, receivedAtMs, pinned, failoverTimeoutMs };
  return { epoch, elected, replicas: replicaStatuses(state) };
}

function replicaStatuses({ replicas, heardAtMs }: ElectedState): readonly ReplicaStatus[] {
  const scores = scoresOf(replicas, heardAtMs);
  return replicas.flatMap(({ replica, lastRecordMs, highTimestampMs }) => {
    const score = scores.get(replica);
    if (score === undefined) return [];
    return [{ replica, lastRecordMs, ...(highTimestampMs === undefined ? {} : { highTimestampMs }), ...score }];
  });
}
