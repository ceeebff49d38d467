import type { LogRecord } from '@tandem/log';
import { clusterIdOf, type Election, electionRecord } from '@tandem/records';

import type { ClusterName } from '../clusters/cluster-name.ts';

export const DAY_MS = 86_400_000;
const MAX_ELECTIONS = 100;
/** More than a day of failovers at the shortest learned timeout. */
const MAX_COUNTED = 10_000;

export interface ClusterElections {
  /** The newest elections, oldest first. */
  readonly elections: readonly Election[];
  /** The times at which one replica replaced another, including those whose election is no longer kept. */
  readonly failoverTimesMs: readonly number[];
}

/** Each cluster's elections of the last 24 hours. */
export class RecentElections {
  readonly #clusters = new Map<string, { elections: Election[]; failoverTimesMs: number[] }>();

  apply(record: LogRecord): void {
    const decoded = electionRecord.decode(record);
    if (!decoded.ok) return;
    const election = decoded.value;
    const clusterId = clusterIdOf(election.tenant, election.cluster);
    const kept = this.#clusters.getOrInsertComputed(clusterId, () => ({ elections: [], failoverTimesMs: [] }));
    // After the log has grown, a cluster's elections are in several partitions, which are read in any order.
    const place = kept.elections.findLastIndex(({ electedAtMs }) => electedAtMs <= election.electedAtMs) + 1;
    kept.elections.splice(place, 0, election);
    if (kept.elections.length > MAX_ELECTIONS) kept.elections.shift();
    if (election.previousReplica !== null) kept.failoverTimesMs.push(election.electedAtMs);
    if (kept.failoverTimesMs.length > MAX_COUNTED) kept.failoverTimesMs.shift();
  }

  expire(nowMs: number): void {
    for (const [clusterId, kept] of this.#clusters) {
      kept.elections = kept.elections.filter(({ electedAtMs }) => nowMs - electedAtMs <= DAY_MS);
      kept.failoverTimesMs = kept.failoverTimesMs.filter((timeMs) => nowMs - timeMs <= DAY_MS);
      if (kept.elections.length === 0) this.#clusters.delete(clusterId);
    }
  }

  of({ tenant, cluster }: ClusterName): ClusterElections {
    return this.#clusters.get(clusterIdOf(tenant, cluster)) ?? { elections: [], failoverTimesMs: [] };
  }
}
