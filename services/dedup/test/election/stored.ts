import { clusterOutput, readCluster } from '../../src/clusters/cluster-records.ts';
import type { ClusterState } from '../../src/election/cluster-state.ts';

/** Returns a state as a new owner reads it from `clusters`. */
export function restored(state: ClusterState): ClusterState {
  const cluster = { tenant: 'user', cluster: 'c', state, failoverTimeoutMs: null, verdicts: [] };
  const { value, headers = {} } = clusterOutput('clusters', cluster, { partition: 0, offset: 0 });
  const stored = readCluster({ value, headers });
  if (typeof stored === 'string') throw new Error(stored);
  return stored.state;
}
