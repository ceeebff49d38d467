// How far back rules read the log after a restart.

import { CommandExit } from '@tandem/admin/command-exit';
import { type PlannedGroup, reachOf } from '@tandem/rules/groups';
import { formatDuration } from '@tandem/runtime/config';

/** The log must keep samples this much longer than rules look back, because clocks differ and samples come late. */
const RETENTION_MARGIN_MS = 120_000;

/** Returns how far back a group reads the log after a restart, in ms. */
function lookbackOf({ group, leaves, historyLeaves }: PlannedGroup): number {
  return reachOf([...leaves, ...historyLeaves]) + group.intervalMs + group.queryOffsetMs + RETENTION_MARGIN_MS;
}

const longestLookbacks = new WeakMap<readonly PlannedGroup[], number>();

/** The log asks for this once per topic whenever it measures its size. */
export function longestLookbackOf(groups: readonly PlannedGroup[]): number {
  const longestMs =
    longestLookbacks.get(groups) ?? groups.reduce((most, group) => Math.max(most, lookbackOf(group)), 0);
  longestLookbacks.set(groups, longestMs);
  return longestMs;
}

/** Windows are rebuilt from the log after a restart, so the retention must cover them. */
export function refuseShortRetention(groups: readonly PlannedGroup[], retentionMs: number): void {
  for (const planned of groups) {
    const { group } = planned;
    const neededMs = lookbackOf(planned);
    if (neededMs <= retentionMs) continue;
    const problem = `stream.samples_retention_time: group "${group.name}" of ${group.file} looks back`;
    throw CommandExit.usage(`${problem} ${formatDuration(neededMs)}, the log keeps ${formatDuration(retentionMs)}`);
  }
}
