// What the log says about the versions of aggregates that an instance has to run, whatever its configuration has.
import { planAggregates } from '@tandem/aggregates/targets';
import type { AggregatePeriod } from '@tandem/records';
import { groupNameOf } from '@tandem/rules/groups';

import { readCheckpoints } from '../checkpoint/read.ts';
import type { LogAccess } from '../settings.ts';
import type { ActiveRules } from '../versions/active-rules.ts';
import { readPeriods } from './aggregate-periods.ts';

/** Reads from `rollups` the periods that rollup has announced and not yet closed, newest first. */
async function readRunning(access: LogAccess): Promise<readonly AggregatePeriod[]> {
  return (await readPeriods(access)).filter(({ isOpen }) => isOpen).reverse();
}

/**
 * Makes this instance compute the aggregates of every open period, even if its configuration lacks those entries.
 * Forward drops raw samples for each open period, so the target would otherwise get neither. Rollup calls this at its
 * start and then at every tick.
 */
export async function resumeAggregates(rules: ActiveRules, access: LogAccess): Promise<void> {
  const { groups } = rules;
  const running = await readRunning(access);
  if (groups !== rules.groups) return resumeAggregates(rules, access);
  // Rollup runs a target's empty version only while it still has aggregates of that target to end.
  const needed = running.filter(({ target }) =>
    running.some((each) => each.target === target && each.entries.length > 0),
  );
  const known = new Map(groups.map((planned) => [planned.id, planned]));
  if (needed.some(({ id }) => !known.has(id)))
    rules.resume(needed.map((period) => known.get(period.id) ?? planAggregates(period)));
}

/**
 * Rollup calls this at every tick while its rules change. It activates entries that `ActiveRules.replace` held back,
 * once the log allows that. It also drops a target's empty version once no partition runs an earlier one.
 */
export async function advanceAggregates(rules: ActiveRules, access: LogAccess): Promise<void> {
  const { configured } = rules;
  if (configured.every(({ aggregates }) => aggregates === undefined)) return;
  const { log, settings, signal } = access;
  const checkpoints = await readCheckpoints(log, { topic: settings.topics.rollups, signal });
  const running = await readRunning(access);
  const ids = [...checkpoints.flatMap(({ positions }) => [...positions.keys()]), ...running.map(({ id }) => id)];
  // If a reload came during the reads, the next tick reads again.
  if (configured !== rules.configured) return;
  rules.goOn(
    ({ id, aggregates }) => ids.includes(id) && running.find(({ target }) => target === aggregates?.target)?.id !== id,
  );
  rules.dropEnds(
    (end) => !configured.includes(end) || ids.some((id) => id !== end.id && groupNameOf(id) === groupNameOf(end.id)),
  );
}
