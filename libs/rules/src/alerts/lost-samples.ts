// What becomes of alerts whose rule depends on lost samples (rollup's SPEC.md, "Lost samples").
import { usesAbsent } from '../plan/concerns.ts';
import type { Lack } from '../plan/losses.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import { type Alert, keyOf, stateOf } from './alert.ts';
import type { Result } from './expand-results.ts';

type Next = (before: readonly Alert[], results: ReadonlyMap<string, Result>) => readonly Alert[];

/**
 * Changes a rule's step from alerts and results to its next alerts, while its windows reach into a loss. An alert that
 * fired before may lack only the lost samples to go on, and what is absent may have been among them. All else is as in
 * Prometheus, so that no page is missed.
 */
export function despiteLoss(planned: PlannedRule, lack: Lack | undefined, next: Next): Next {
  if (lack === undefined) return next;
  return (before, results) => {
    const isHeld = (alert: Alert): boolean =>
      stateOf(alert) === 'firing' && alert.activeAtMs <= lack.lost.toMs && !results.has(keyOf(alert));
    const evaluated = before.filter((alert) => !isHeld(alert));
    const active = new Set(evaluated.filter((alert) => stateOf(alert) !== 'resolved').map(keyOf));
    const counting = usesAbsent(planned) ? new Map([...results].filter(([key]) => active.has(key))) : results;
    return [...next(evaluated, counting), ...before.filter(isHeld)];
  };
}
