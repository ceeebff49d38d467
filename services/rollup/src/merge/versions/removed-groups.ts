// When a user removes a rule group, the merge stage writes stale markers for its series. It finds the group and its
// series in `rollups`, so this also works after a restart (see "Reloading rules" in SPEC.md).
import { type OutgoingRecord, readLastRestore } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { FEDERATED_KIND } from '@tandem/records';
import { groupNameOf, isRecordedAs, lastEvaluation, type PlannedGroup, rulesIdOf } from '@tandem/rules/groups';
import type { Position } from '@tandem/rules/lanes';
import { entryOf } from '@tandem/runtime/maps';

import { encodeRecorded } from '../../records/rollups.ts';
import type { LogAccess } from '../../settings.ts';
import { endTimesAmong, writesToHistory } from './moved-series.ts';
import { type Last, readVisible } from './visible-series.ts';

interface Removal {
  readonly partition: number;
  /** The partition's progress, by group id. */
  readonly recorded: ReadonlyMap<string, Position>;
  /** When that was written, Unix ms. */
  readonly recordedAtMs: number | undefined;
  /** All versions of the groups that run. */
  readonly groups: readonly PlannedGroup[];
  readonly nowMs: number;
}

/** Returns the stale markers for the series of a partition's removed groups. */
export async function endRemovedGroups(access: LogAccess, removal: Removal): Promise<readonly OutgoingRecord[]> {
  const { partition, recorded, groups } = removal;
  const names = new Set(groups.map(({ id }) => groupNameOf(id)));
  const removed = new Map([...recorded].filter(([id]) => !names.has(groupNameOf(id))));
  if (removed.size === 0 || (await isFromBackup(access, removal.recordedAtMs))) return [];
  const begun = new Set(Array.from(recorded.keys(), groupNameOf));
  const added = groups.filter(({ id }) => !begun.has(groupNameOf(id)));
  const coming = groups.filter(({ id }) => !recorded.has(id));
  const bodies = new Map<string, { readonly last: Last; readonly timeMs: number; ended: (readonly Label[])[] }>();
  const endOf = endTimesAmong(groups);
  const nextOfRules = new Map<string, number>();
  const { series, intervalsMs } = await readVisible(access, partition, removed);
  for (const last of series) {
    const metric = labelValue(last.labels, METRIC_NAME);
    if (added.some((planned) => continues(planned, metric, last))) continue;
    // Until a rule that has moved runs again, its readers go on with its last results. A marker would end their alerts.
    if (coming.some((planned) => writesToHistory(planned, last.tenant, last.labels))) continue;
    const intervalMs = intervalsMs.get(last.group);
    const dueMs = intervalMs === undefined ? removal.nowMs : last.timeMs + intervalMs;
    const nextMs = endOf({ tenant: last.tenant, labels: last.labels, dueMs, intervalMs });
    const othersMs = entryOf(nextOfRules, `${last.timeMs} ${metric}`, () => nextResultOf(groups, metric, last.timeMs));
    // If a rule goes on with the series, its next result follows the marker by at least 1 ms.
    const timeMs = Math.max(last.timeMs + 1, Math.min(nextMs, othersMs) - 1);
    const key = JSON.stringify([last.group, last.tenant, last.isWithheld, timeMs]);
    entryOf(bodies, key, () => ({ last, timeMs, ended: [] })).ended.push(last.labels);
  }
  const topic = access.settings.topics.rollups;
  return [...bodies.values()].flatMap(({ last: { group, tenant, isWithheld }, timeMs, ended }) => {
    const address = { group, topic, partition, isWithheld, kind: isWithheld ? FEDERATED_KIND : undefined };
    return encodeRecorded({ tenant, timeMs, elements: [], ended }, address);
  });
}

/**
 * Whether an added group goes on recording a series, so that the merge stage must not mark it stale. Either the user
 * has only renamed the group, or its rules read earlier results, which a marker would hide from them.
 */
function continues({ id, group, rules, historyLeaves }: PlannedGroup, metric: string, last: Last): boolean {
  if ((group.tenant ?? last.tenant) !== last.tenant) return false;
  if (rulesIdOf(id) === rulesIdOf(last.group)) return true;
  return (
    historyLeaves.length > 0 && rules.some(({ rule }) => rule.record === metric && isRecordedAs(rule, last.labels))
  );
}

/** Returns the first evaluation after a time at which any rule might record a metric (Unix ms), or ∞. */
function nextResultOf(groups: readonly PlannedGroup[], metric: string, timeMs: number): number {
  const recording = groups.filter(({ rules }) =>
    rules.some(({ rule }) => rule.record === metric || rule.record === ''),
  );
  return Math.min(...recording.map(({ group }) => lastEvaluation(group, timeMs) + group.intervalMs));
}

/** The series of a backup may have gone on for long after it, so nobody knows when they ended. */
async function isFromBackup({ log, settings, signal }: LogAccess, writtenAtMs: number | undefined): Promise<boolean> {
  const restoredMs = await readLastRestore(log, settings.topics.layout, signal);
  return restoredMs !== undefined && writtenAtMs !== undefined && writtenAtMs < restoredMs;
}
