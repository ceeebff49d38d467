import type { OutgoingRecord } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import type { AggregatePeriod } from '@tandem/records';

import { clusterOf, type Lane, tenantOf } from '../engine/lanes.ts';
import { entryOf } from '../engine/maps.ts';
import { nextTick, type PlannedGroup } from '../engine/plan/planned-group.ts';
import { encodeRecorded } from '../records/rollups.ts';
import type { LogAccess } from '../settings.ts';
import { laneOfResult, RecordedOutput } from './last-recorded.ts';

/**
 * Returns stale markers for the aggregates of entries that a restart has changed or removed. Queries would count them
 * beside what follows them. A marker comes just before the next version's first value, which supersedes it.
 */
export async function endAbandoned(
  access: LogAccess,
  partition: number,
  periods: readonly AggregatePeriod[],
  groups: readonly PlannedGroup[],
): Promise<readonly OutgoingRecord[]> {
  const records: OutgoingRecord[] = [];
  for (const { id, target, lastMs, behind } of periods.filter(
    (each) => !groups.some((group) => group.id === each.id),
  )) {
    const successor = groups.find(({ aggregates }) => aggregates?.target === target);
    const output = new RecordedOutput(access);
    const ticks = new Set([lastMs, ...Object.values(behind)]);
    await output.read(partition, Math.min(...ticks), (group, timeMs) => group === id && ticks.has(timeMs));
    const byLane = new Map<Lane, (readonly Label[])[]>();
    for (const [tenant, series] of output.before(Infinity))
      for (const { labels } of series)
        entryOf(byLane, successor ? laneOfResult(successor, tenant, labels) : tenant, () => []).push(labels);
    for (const [lane, ended] of byLane) {
      const timeMs = successor ? nextTick(successor, behind[lane] ?? lastMs) - 1 : lastMs + 1;
      const address = { group: id, topic: access.settings.topics.rollups, partition, kind: undefined, target };
      const markers = { tenant: tenantOf(lane), timeMs, elements: [], ended };
      records.push(...encodeRecorded(markers, { ...address, cluster: clusterOf(lane) }));
    }
  }
  return records;
}
