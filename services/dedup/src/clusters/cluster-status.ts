import type { ClusterState } from '../election/cluster-state.ts';
import { type ReplicaScore, scoresOf } from '../election/score.ts';
import type { ClusterName } from '../replica-record.ts';
import type { SenderReport } from '../senders/sender-watch.ts';
import type { ShardName } from '../spread/shard-records.ts';
import type { WrittenCluster } from './cluster-records.ts';

/** A cluster as this instance sees it. */
export interface ClusterStatus extends ClusterName {
  /** The input partition that holds the cluster's election. */
  readonly partition: number;
  /** The number of shards, if the cluster is spread. */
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
  /** Set if only the senders of other clusters use its name. */
  readonly hasOnlyGuests?: true;
  /** The replicas seen since shortly before this instance took the partition over. */
  readonly replicas: readonly ReplicaStatus[];
}

/** A replica's latest activity and score, and its verdict once it has one. */
interface ReplicaStatus extends ReplicaScore, Partial<SenderReport> {
  readonly replica: string;
  /** Log time of its newest record that was not a stray, and its newest sample if any, Unix ms. */
  readonly lastRecordMs: number;
  readonly highTimestampMs?: number;
}

/** A shard of a spread cluster, in a partition this instance holds. */
export interface ShardStatus extends ShardName {
  /** The partition of `samples`. */
  readonly partition: number;
  /** The epoch of the latest election that dedup has applied to this shard, or 0 before the first. */
  readonly epoch: number;
  /** The elected replica. Without one, records wait for an election. */
  readonly elected?: string;
}

export function clusterStatus(partition: number, written: WrittenCluster): ClusterStatus {
  const { tenant, cluster, state, shards, failoverTimeoutMs, verdicts } = written;
  const more = shards === undefined ? {} : { shards };
  const replicas = replicaStatuses(state, verdicts);
  return {
    tenant,
    cluster,
    partition,
    ...more,
    ...(state.own === null && { hasOnlyGuests: true }),
    epoch: state.epoch,
    ...electedStatus(state, failoverTimeoutMs),
    replicas,
  };
}

/** Describes the clusters that cannot fail over because their silent replica is pinned. */
export function silentPins(clusters: readonly ClusterStatus[]): readonly string[] {
  return clusters.flatMap(({ tenant, cluster, elected, replicas }) => {
    if (elected?.pinned !== true) return [];
    const heardAtMs = Math.max(...replicas.map(({ lastRecordMs }) => lastRecordMs));
    if (heardAtMs - elected.receivedAtMs < elected.failoverTimeoutMs) return [];
    const which = `cluster "${cluster}" of tenant "${tenant}"`;
    return [`${which} cannot fail over: "${elected.replica}" is silent but pinned (tandem ha release)`];
  });
}

function electedStatus(state: ClusterState, failoverTimeoutMs: number | null): Pick<ClusterStatus, 'elected'> {
  if (state.kind === 'vacant' || failoverTimeoutMs === null) return {};
  const { replica, electedAtMs, receivedAtMs, pinned } = state;
  return { elected: { replica, sinceMs: electedAtMs, receivedAtMs, pinned, failoverTimeoutMs } };
}

function replicaStatuses({ replicas, heardAtMs }: ClusterState, reports: readonly SenderReport[]): ReplicaStatus[] {
  const scores = scoresOf(replicas.all, heardAtMs);
  return replicas.all.map(({ replica, lastRecordMs, highMs }) => {
    const high = highMs === -Infinity ? {} : { highTimestampMs: highMs };
    return { replica, lastRecordMs, ...high, ...scores(replica), ...reports.find((one) => one.replica === replica) };
  });
}
