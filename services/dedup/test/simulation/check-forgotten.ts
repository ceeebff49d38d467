import { TOPICS } from '../pipeline.ts';
import { type SimulatedStorage } from '../simulated-log.ts';
import { type Findings } from './findings.ts';
import { keyTextOf } from './output.ts';
import { type ClusterReigns } from './reigns.ts';
import { type Cluster } from './world.ts';

export interface ForgottenRun extends Pick<ClusterReigns, 'isForgotten' | 'timesForgotten'> {
  readonly key: string;
  readonly cluster: Cluster;
}

/** E29: At the end, a cluster has a record in `clusters` unless it is forgotten. */
export function checkForgotten(
  storage: SimulatedStorage,
  { cluster, key, isForgotten, timesForgotten }: ForgottenRun,
  findings: Findings,
): void {
  const stands = standsIn(storage, cluster.partition, key);
  findings.count('times a cluster was forgotten', timesForgotten);
  if (stands === undefined || stands !== isForgotten) return;
  findings.violate(
    'E29',
    key,
    isForgotten ? 'it is forgotten, and stands in clusters' : 'it does not stand in clusters',
  );
}

/** Returns whether a key's newest record in `clusters` has a value, or `undefined` if the key was never written. */
export function standsIn(storage: SimulatedStorage, partition: number, key: string): boolean | undefined {
  const newest = storage.records(TOPICS.clusters, partition).findLast((record) => keyTextOf(record.key) === key);
  return newest === undefined ? undefined : newest.value !== null;
}
