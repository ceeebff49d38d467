import { clusterOutput, readCluster } from '../../src/clusters/cluster-records.ts';
import type { ClusterState } from '../../src/election/cluster-state.ts';
import { streamState } from '../../src/merge/stored-merge.ts';
import { clusterStream } from '../../src/merge/stream.ts';

/** Returns a state as a new owner reads it from `clusters`, with some headers replaced or removed. */
export function restored(state: ClusterState, replaced: Record<string, string | undefined> = {}): ClusterState {
  const name = { tenant: 'user', cluster: 'c' };
  const merge = streamState(clusterStream(name), undefined, state);
  const cluster = { ...name, state, merge, failoverTimeoutMs: null, verdicts: [] };
  const written = clusterOutput('clusters', cluster, { partition: 0, offset: 0 });
  const entries = Object.entries({ ...written.headers, ...replaced });
  const headers = Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== undefined));
  const stored = readCluster({ value: written.value, headers });
  if (typeof stored === 'string') throw new Error(stored);
  return stored.state;
}
