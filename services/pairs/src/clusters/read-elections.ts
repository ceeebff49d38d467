import { CLOCK_MARGIN_MS, readTopic } from '@tandem/admin/read-topic';
import type { LogRecord, RecordReader } from '@tandem/log';
import { clusterIdOf, type Election, electionRecord } from '@tandem/records';

import type { ClusterName, ClusterQuery } from './cluster-name.ts';

interface ElectionHistory {
  /** Sorted by log time. Without a tenant in the query, this covers all tenants that have the cluster. */
  readonly elections: readonly Election[];
  /** Every cluster that had an election in the range, whether it matches the query or not. */
  readonly names: readonly ClusterName[];
  /** The number of unreadable records, across all clusters. */
  readonly unreadable: number;
}

/** Reads the `elections` topic. `sinceMs` is log time, Unix ms. @throws {LogError} `unknown-topic` */
export async function readElections(
  reader: RecordReader,
  topic: string,
  { tenant, cluster, sinceMs = 0 }: ClusterQuery & { readonly sinceMs?: number | undefined },
): Promise<ElectionHistory> {
  const elections: Election[] = [];
  const names = new Map<string, ClusterName>();
  let unreadable = 0;
  const apply = (record: LogRecord): void => {
    const decoded = electionRecord.decode(record);
    if (!decoded.ok) {
      unreadable += 1;
      return;
    }
    const election = decoded.value;
    names.set(clusterIdOf(election.tenant, election.cluster), { tenant: election.tenant, cluster: election.cluster });
    const matches = election.cluster === cluster && (tenant === undefined || election.tenant === tenant);
    if (matches && election.electedAtMs >= sinceMs) elections.push(election);
  };
  await readTopic(reader, { topic, fromMs: sinceMs === 0 ? undefined : sinceMs - CLOCK_MARGIN_MS, apply });
  return { elections: elections.toSorted(compareElections), names: [...names.values()], unreadable };
}

/** Sorts by log time first, because epochs restart if the log is emptied. */
function compareElections(a: Election, b: Election): number {
  return a.electedAtMs - b.electedAtMs || a.epoch - b.epoch;
}

/** Returns how long the previous replica had been silent in ms, or null if there was none. */
export function silenceOf({ electedAtMs, previousReceivedAtMs }: Election): number | null {
  return previousReceivedAtMs === null ? null : electedAtMs - previousReceivedAtMs;
}
