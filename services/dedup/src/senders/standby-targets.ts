import { QUEUES_APART_MS } from '@tandem/prometheus/series';
import { clusterIdOf } from '@tandem/records';
import { isUpKey } from '@tandem/remote-write';

import type { ElectedState } from '../election/cluster-state.ts';
import { runsOf } from '../output/bodies.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import type { SenderWatch } from './sender-watch.ts';

/** Shows the targets in a standby's record to the watch of its cluster. It never affects the output. */
export function checkTargets(
  { state, settings, watches }: OutputOptions & { readonly watches: ReadonlyMap<string, SenderWatch> },
  { record, headers }: ReplicaRecord,
  { replica, replicas, silentMs }: ElectedState,
): void {
  const { pair, tenant, span, upSamples = 0, replicaLabel = state.activeSettings.current.replicaLabel } = headers;
  if (upSamples === 0 || pair === undefined || span === undefined) return;
  // In a backlog, the standby's samples can be minutes ahead of the elected replica's.
  if (headers.receivedAtMs - span.maxTimestampMs > QUEUES_APART_MS) return;
  const clusterId = clusterIdOf(tenant, pair.cluster);
  const runs = runsOf({ headers, value: record.value, replicaLabel }, settings);
  const upsThat = (haveEnded: boolean): number[] =>
    runs.keys.filter((key, run) => isUpKey(key) && (runs.scrapes[run]?.content === 'markers') === haveEnded);
  const progress = { reachedMs: replicas.get(replica)?.reachedMs ?? -Infinity, silentMs };
  watches.get(clusterId)?.sentByStandby(pair.replica, { ups: upsThat(false), ended: upsThat(true) }, progress);
}
