// A cluster's rules wait only for its own partition (SPEC.md, "A source that stalls").
import { groupNameOf, hasLanePerCluster, type PlannedGroup } from '@tandem/rules/groups';

import type { PendingEvaluations, Progress } from './pending-evaluations.ts';

interface Group {
  readonly planned: PlannedGroup;
  readonly pending: PendingEvaluations;
}

/** Times are in ms. */
export interface Look {
  /** How long a tick waits for a source. */
  readonly patienceMs: number;
  /** A steady clock. */
  readonly elapsedMs: number;
  /** Unix ms. A source whose clock is ahead must not make the others look late. */
  readonly nowMs: number;
}

interface LateTick<Each> {
  readonly group: Each;
  readonly timeMs: number;
  readonly dueMs: number;
  /** For how much longer it waits. */
  readonly restMs: number;
}

/** Returns the time until a tick of some groups may go on without a source, or ∞. */
export function stalledInMs(groups: readonly Group[], look: Look): number {
  return lateTicksOf(groups, look).reduce((leastMs, { restMs }) => Math.min(leastMs, restMs), Infinity);
}

/** Yields the evaluations that have waited long enough for a source. Each must be recorded before the next is taken. */
export function* withoutStalled<Each extends Group>(
  groups: readonly Each[],
  look: Look,
): Generator<readonly [Each, Progress], void, void> {
  for (const { group, timeMs, restMs } of lateTicksOf(groups, look))
    if (restMs <= 0) yield [group, group.pending.goOnAt(timeMs)];
}

/**
 * Lists the ticks that some sources have sent and others not, in the order in which sources send them. Groups that share
 * a history keep that order, so a tick waits as long as any before it.
 */
function lateTicksOf<Each extends Group>(groups: readonly Each[], look: Look): readonly LateTick<Each>[] {
  const { patienceMs, elapsedMs, nowMs } = look;
  const ticks = groups.flatMap((group) =>
    (hasLanePerCluster(group.planned) ? group.pending.awaited(elapsedMs) : []).map(({ timeMs, sinceMs }) => {
      const dueMs = timeMs + group.planned.group.queryOffsetMs;
      return { group, timeMs, dueMs, restMs: patienceMs - Math.min(elapsedMs - sinceMs, nowMs - dueMs) };
    }),
  );
  if (ticks.length === 0) return [];
  const versions = Map.groupBy(groups, ({ planned }) => groupNameOf(planned.id));
  const longestMs = new Map<unknown, number>();
  return ticks
    .sort((a, b) => a.dueMs - b.dueMs)
    .map((tick) => {
      const { id, primary } = tick.group.planned;
      // All merge partitions switch versions at the first tick that every source has sent.
      const isChanging = (versions.get(groupNameOf(id))?.length ?? 0) > 1;
      const restMs = Math.max(isChanging ? Infinity : tick.restMs, longestMs.get(primary ?? id) ?? -Infinity);
      longestMs.set(primary ?? id, restMs);
      return { ...tick, restMs };
    });
}
