import { lastRecordBefore, type PartitionSource, type RecordHeaders, type RecordReader } from '@tandem/log';
import { rollupProgressRecord } from '@tandem/records';

import { groupNameOf, type PlannedGroup } from '../engine/plan/planned-group.ts';

/** The header of a progress record that has the groups without results, as a query string of names and times. */
const HEADER = 'added-groups';

/**
 * Finds the groups that have no result under their name, and returns by name when each was added (Unix ms). That tells
 * one whose first evaluation fell into an outage from one that a restart brings. The first rules of a log have time 0.
 */
export async function readAddedGroups(
  log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>,
  { topic, signal }: Pick<PartitionSource, 'topic' | 'signal'>,
  groups: readonly PlannedGroup[],
  loadedAtMs: number,
): Promise<ReadonlyMap<string, number>> {
  const recordedMs = new Map<string, number>();
  const addedMs = new Map<string, number>();
  const read = async (_: unknown, partition: number): Promise<void> => {
    const { end } = await log.bounds(topic, partition);
    const last = await lastRecordBefore(log, { topic, partition, signal }, end);
    const progress = last && rollupProgressRecord.decode(last);
    for (const [id, timeMs] of progress?.ok === true ? Object.entries(progress.value.groups) : []) {
      recordedMs.set(groupNameOf(id), Math.max(timeMs, recordedMs.get(groupNameOf(id)) ?? -Infinity));
    }
    for (const [name, time] of new URLSearchParams(last?.headers[HEADER])) {
      addedMs.set(name, Math.min(Number(time), addedMs.get(name) ?? Infinity));
    }
  };
  await Promise.all(Array.from({ length: await log.partitions(topic) }, read));
  const byName = new Map(groups.map((planned) => [groupNameOf(planned.id), planned]));
  const goneMs = Math.max(...[...recordedMs].flatMap(([name, timeMs]) => (byName.has(name) ? [] : [timeMs])));
  const startOf = ({ group, rules }: PlannedGroup): number => {
    if (recordedMs.size + addedMs.size === 0) return 0;
    // It may be a group that is gone under a new name, whose series must neither repeat a time nor miss one.
    const afterMs = goneMs + group.queryOffsetMs;
    const mayContinue = goneMs > -Infinity && rules.every(({ rule }) => rule.alerting === undefined);
    return mayContinue ? afterMs : Math.max(loadedAtMs, afterMs);
  };
  const added = [...byName].filter(([name]) => !recordedMs.has(name));
  return new Map(added.map(([name, planned]) => [name, addedMs.get(name) ?? startOf(planned)]));
}

/** Returns the header for those of the added groups that are still waiting for a result. */
export function addedGroupsHeaders(addedMs: ReadonlyMap<string, number>, waiting: ReadonlySet<string>): RecordHeaders {
  const entries = [...addedMs].filter(([name]) => waiting.has(name));
  const list = new URLSearchParams(entries.map(([name, timeMs]): [string, string] => [name, String(timeMs)]));
  return entries.length === 0 ? {} : { [HEADER]: list.toString() };
}
