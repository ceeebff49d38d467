import { formatSpan, NOTHING, rfc3339 } from '@tandem/admin/text/times';

import { type ClusterState, type ReplicaStatus, withoutGuests } from '../clusters/read-clusters.ts';

/** A replica in `--json` output. Ratios and scores range from 0 to 1, and `ReplicaStatus` documents the fields. */
function replicaJson({ replica, lastRecordMs, lagMs, verdict, aheadMs, ...scores }: ReplicaStatus): object {
  return {
    replica,
    last_record: rfc3339(lastRecordMs),
    // The append time minus the newest sample's timestamp, which can be negative. Null if it sent no samples.
    lag_seconds: lagMs === null ? null : lagMs / 1000,
    score: scores.score,
    freshness: scores.freshness,
    completeness: scores.completeness,
    targets_up: scores.targetsUp,
    verdict,
    ahead_seconds: aheadMs / 1000,
  };
}

/** A cluster in `--json` output. Times are RFC 3339, and `ClusterState` documents the fields. */
export function clusterJson(clusterState: ClusterState): object {
  return {
    tenant: clusterState.tenant,
    cluster: clusterState.cluster,
    elected: clusterState.replica,
    pinned: clusterState.pinned,
    epoch: clusterState.epoch,
    elected_since: rfc3339(clusterState.electedAtMs),
    last_heard: rfc3339(withoutGuests(clusterState, clusterState.receivedAtMs)),
    failover_timeout_seconds: clusterState.failoverTimeoutMs === null ? null : clusterState.failoverTimeoutMs / 1000,
    replicas: clusterState.replicas.map(replicaJson),
    samples_from: rfc3339(clusterState.fromTimestampMs),
    ...(clusterState.behindMs !== null && { behind_complete_up_to: rfc3339(clusterState.behindMs) }),
    shards: clusterState.shards,
    partition: clusterState.partition,
    offset: clusterState.sourceOffset,
  };
}

export function verdictText({ verdict, aheadMs }: Pick<ReplicaStatus, 'verdict' | 'aheadMs'>): string {
  if (verdict === null) return NOTHING;
  return verdict === 'clock-ahead' ? `${verdict} by ${formatSpan(aheadMs)}` : verdict;
}
