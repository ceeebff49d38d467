// Dedup keeps a replica's last verdict for minutes after it has died, so readers decide for themselves who is gone.
import type { ClusterState, ReplicaStatus } from './read-clusters.ts';

/** A replica is overdue after this many of its usual pauses. */
const OVERDUE_GAPS = 1.5;
const MIN_OVERDUE_MS = 2000;

/** A replica's longest normal pause. Senders with a long scrape interval exceed the failover timeout between scrapes. */
export function quietLimitMs({ failoverTimeoutMs, replicas }: ClusterState): number {
  return Math.max(failoverTimeoutMs ?? 0, ...replicas.map(({ usualPauseMs }) => 2 * usualPauseMs));
}

/** Returns the silence from which a replica is overdue, or `Infinity` if its pauses are not known. */
export function overdueAfterMs(usualPauseMs: number): number {
  return usualPauseMs === 0 ? Infinity : Math.max(MIN_OVERDUE_MS, OVERDUE_GAPS * usualPauseMs);
}

/** A replica that was overdue at the last election, and has not been heard since, is gone without further waiting. */
export function isGone({ lastRecordMs, usualPauseMs }: ReplicaStatus, state: ClusterState): boolean {
  const { heardAtMs, electedAtMs, failoverTimeoutMs } = state;
  if (heardAtMs - lastRecordMs >= quietLimitMs(state)) return true;
  return (electedAtMs ?? 0) - lastRecordMs >= Math.min(overdueAfterMs(usualPauseMs), failoverTimeoutMs ?? Infinity);
}

/** Gives the verdict `silent` to the replicas that no longer send. */
export function withSilentReplicas(state: ClusterState): ClusterState {
  const replicas = state.replicas.map((replica) =>
    state.unheardMs !== null || isGone(replica, state) ? { ...replica, verdict: 'silent' } : replica,
  );
  return { ...state, replicas };
}
