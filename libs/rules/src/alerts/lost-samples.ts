// What becomes of alerts whose rule depends on lost samples (rollup's SPEC.md, "Lost samples").
import { usesAbsent } from '../plan/concerns.ts';
import type { Lack } from '../plan/losses.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import type { VectorProgram } from '../plan/program.ts';
import { SureDespiteLoss } from '../plan/sure-despite-loss.ts';
import { type Alert, keyOf, stateOf } from './alert.ts';
import type { Result } from './expand-results.ts';
import { sureTimesOf } from './sure-results.ts';

type Next = (before: readonly Alert[], results: ReadonlyMap<string, Result>) => readonly Alert[];

interface LackingEvaluation {
  readonly lack: Lack | undefined;
  readonly timeMs: number;
  /** Evaluates a branch of the rule. */
  readonly resultsOf: (branch: VectorProgram) => ReadonlyMap<string, Result>;
}

/**
 * Changes a rule's step from alerts and results to its next alerts, while its windows reach into a loss. An alert from
 * before may lack only the lost samples to go on, so it stays. A result that they might have prevented begins none. All
 * else is as in Prometheus, so that no page is missed.
 */
export function despiteLoss(planned: PlannedRule, { lack, timeMs, resultsOf }: LackingEvaluation, next: Next): Next {
  if (lack === undefined) return next;
  const { toMs, noticedMs = toMs } = lack.lost;
  const sureMs = sureTimesOf(planned, new SureDespiteLoss(lack.lost, timeMs).sureFrom, resultsOf);
  const mayBegin = (key: string): boolean => !usesAbsent(planned) && sureMs(key) <= timeMs;
  return (before, results) => {
    const isHeld = (alert: Alert): boolean =>
      stateOf(alert) !== 'resolved' && alert.activeAtMs <= Math.max(toMs, noticedMs) && !results.has(keyOf(alert));
    const evaluated = before.filter((alert) => !isHeld(alert));
    const active = new Set(evaluated.filter((alert) => stateOf(alert) !== 'resolved').map(keyOf));
    const counting = new Map([...results].filter(([key]) => active.has(key) || mayBegin(key)));
    return [...next(evaluated, counting), ...before.filter(isHeld)];
  };
}
