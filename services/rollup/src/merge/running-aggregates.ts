// What the log says about the versions of aggregates that an instance has to run, whatever its configuration has.
import type { AggregatePeriod } from '@tandem/records';

import type { ActiveRules } from '../active-rules.ts';
import { groupNameOf } from '../engine/plan/planned-group.ts';
import { readAllProgress } from '../records/rollups.ts';
import type { LogAccess } from '../settings.ts';
import { isEnd, planAggregates } from '../target-aggregates/plan-aggregates.ts';
import { readPeriods } from './aggregate-periods.ts';

/** Returns the periods that take series and have not ended, newest first. */
async function readRunning(access: LogAccess): Promise<readonly AggregatePeriod[]> {
  return (await readPeriods(access)).filter(({ isOpen, entries }) => isOpen && entries.length > 0).reverse();
}

/** Makes a start with other entries change them as a reload does. */
export async function resumeAggregates(rules: ActiveRules, access: LogAccess): Promise<void> {
  const running = await readRunning(access);
  if (running.length > 0) rules.resume(running.map((period) => planAggregates(period)));
}

/** A version without entries has done its work once no partition has an earlier one. */
export async function dropEndedAggregates(rules: ActiveRules, access: LogAccess): Promise<void> {
  const ends = rules.configured.filter(isEnd);
  if (ends.length === 0) return;
  const { log, settings, signal } = access;
  const progress = await readAllProgress(log, { topic: settings.topics.rollups, signal });
  const ids = [...progress.flatMap((groups) => [...groups.keys()]), ...(await readRunning(access)).map(({ id }) => id)];
  rules.dropEnds(
    (end) => !ends.includes(end) || ids.some((id) => id !== end.id && groupNameOf(id) === groupNameOf(end.id)),
  );
}
