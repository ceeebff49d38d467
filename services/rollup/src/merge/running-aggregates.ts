// What the log says about the versions of aggregates that an instance has to run, whatever its configuration has.
import type { AggregatePeriod } from '@tandem/records';

import type { ActiveRules } from '../active-rules.ts';
import { groupNameOf } from '../engine/plan/planned-group.ts';
import { readAllProgress } from '../records/rollups.ts';
import type { LogAccess } from '../settings.ts';
import { planAggregates } from '../target-aggregates/plan-aggregates.ts';
import { readPeriods } from './aggregate-periods.ts';

/** Returns the periods that have not ended, newest first. */
async function readRunning(access: LogAccess): Promise<readonly AggregatePeriod[]> {
  return (await readPeriods(access)).filter(({ isOpen }) => isOpen).reverse();
}

/**
 * Runs each version that has an open period, whatever the configuration says, because forward goes by the periods. A
 * start with other entries therefore changes them as a reload does.
 */
export async function resumeAggregates(rules: ActiveRules, access: LogAccess): Promise<void> {
  const { groups } = rules;
  const running = await readRunning(access);
  if (groups !== rules.groups) return resumeAggregates(rules, access);
  // A version without entries is only needed to end another.
  const needed = running.filter(({ target }) =>
    running.some((each) => each.target === target && each.entries.length > 0),
  );
  const known = new Map(groups.map((planned) => [planned.id, planned]));
  if (needed.some(({ id }) => !known.has(id)))
    rules.resume(needed.map((period) => known.get(period.id) ?? planAggregates(period)));
}

/** Takes the next step of a change: to aggregates that have waited, or away from a version without entries. */
export async function advanceAggregates(rules: ActiveRules, access: LogAccess): Promise<void> {
  const { configured } = rules;
  if (configured.every(({ aggregates }) => aggregates === undefined)) return;
  const { log, settings, signal } = access;
  const progress = await readAllProgress(log, { topic: settings.topics.rollups, signal });
  const running = await readRunning(access);
  const ids = [...progress.flatMap((groups) => [...groups.keys()]), ...running.map(({ id }) => id)];
  // A reload during the reads needs new ones.
  if (configured !== rules.configured) return;
  rules.goOn(
    ({ id, aggregates }) => ids.includes(id) && running.find(({ target }) => target === aggregates?.target)?.id !== id,
  );
  // A version without entries has done its work once no partition has an earlier one.
  rules.dropEnds(
    (end) => !configured.includes(end) || ids.some((id) => id !== end.id && groupNameOf(id) === groupNameOf(end.id)),
  );
}
