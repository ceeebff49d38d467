// What is recorded of a rule that depends on lost samples (SPEC.md, "Lost samples").
import type { Lack } from '../plan/losses.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import { isAlerting } from '../plan/rule.ts';
import type { LastRecorded } from '../value.ts';

/** An outcome with neither results nor stale markers. */
interface Withheld {
  readonly ok: true;
  readonly elements: readonly [];
  readonly kept: LastRecorded['series'];
  readonly problem: string;
  readonly isLost: true;
}

/** Returns the outcome that takes the place of a rule's own. The series of alerts show their state once that moves again. */
export function withheldOutcome(
  { rule }: PlannedRule,
  lack: Lack | undefined,
  last: LastRecorded,
): Withheld | undefined {
  if (lack === undefined || (isAlerting(rule) && lack.of === 'past')) return undefined;
  const [to, until] = [lack.lost.toMs, lack.untilMs].map((timeMs) => new Date(timeMs).toISOString());
  const effect = isAlerting(rule) ? 'its alerts stay as they are' : `it has no results until ${until}`;
  const problem = `the log has lost samples from before ${to}, so ${effect}`;
  return { ok: true, elements: [], kept: last.series, problem, isLost: true };
}
