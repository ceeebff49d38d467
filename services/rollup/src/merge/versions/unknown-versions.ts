// After a restart with changed rules, only `rollups` knows the series of a group's old version.
import { groupNameOf, lastEvaluation, type PlannedGroup } from '@tandem/rules/groups';
import { type Lane, type Position, recordedTimeOf } from '@tandem/rules/lanes';

import type { LogAccess } from '../../settings.ts';
import { laneOfResult } from '../last-recorded.ts';
import type { OldVersion } from './retired-series.ts';
import { readVisible } from './visible-series.ts';

interface FirstTick {
  readonly planned: PlannedGroup;
  readonly partition: number;
  /** The partition's progress, by group id. */
  readonly recorded: ReadonlyMap<string, Position>;
  readonly timeMs: number;
}

/** Returns the version that last ran under a group's name, for a group that has no old version beside it. */
export async function readUnknownVersion(access: LogAccess, tick: FirstTick): Promise<OldVersion | undefined> {
  const { planned, partition, recorded } = tick;
  const old = new Map([...recorded].filter(([id]) => groupNameOf(id) === groupNameOf(planned.id)));
  if (old.size === 0) return undefined;
  const { series } = await readVisible(access, partition, old);
  const stored = series.filter(({ isWithheld }) => !isWithheld);
  const byLane = Map.groupBy(stored, ({ tenant, labels }) => laneOfResult(planned, tenant, labels));
  const lanes = Array.from(byLane, ([lane, own]) => ({ lane, ended: own.map(({ labels }) => labels) }));
  const endOf = (lane: Lane): number => {
    const recordedMs = Array.from(old.values(), (position) => recordedTimeOf(planned.laneScheme.adopt(position), lane));
    // The first tick may be a subquery's step, or one that a new primary repeats.
    return lastEvaluation(planned.group, Math.max(tick.timeMs - 1, ...recordedMs)) + planned.group.intervalMs;
  };
  return { lanes, rules: [], endOf };
}
