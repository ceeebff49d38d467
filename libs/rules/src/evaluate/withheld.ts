// What is recorded of a rule that depends on lost samples, or on a window that is being filled (rollup's SPEC.md, "Lost
// samples" and "New rules").
import type { Element, LastRecorded } from '@tandem/promql';

import type { Lack } from '../plan/losses.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import { isAlerting } from '../plan/rule.ts';

/** An outcome with neither results nor stale markers. */
interface Withheld {
  readonly ok: true;
  readonly elements: readonly [];
  readonly kept: LastRecorded['series'];
  readonly problem: string;
  readonly withheldFor: 'loss' | 'fill';
  readonly unstored?: readonly Element[];
}

/**
 * The fill of a new window is `running`. It is `short` if the log has too little, and `recent` while a rule reads the
 * results from those times. That of a first start is `first`.
 */
export type Fill = 'running' | 'short' | 'recent' | 'first';

const FILL_PROBLEMS: Readonly<Record<Fill, string>> = {
  running: 'the past of a new window is being read from the log or the store, so it has no results until that is done',
  short:
    'a new window reaches further back than the log, so it has no results until that is full, or until "tandem backfill" or rollup.backfill.url has filled it from a store',
  first: 'it reads samples from before the first start, so it has no results until the store has filled them in',
  recent:
    'it reads a rule whose new window has just been filled, so it has no results until its own has moved past that',
};

/** Returns the outcome that takes the place of a recording rule's results. */
export function outcomeDuring(
  fill: Fill,
  { isInHistory }: PlannedRule,
  results: readonly Element[],
  last: LastRecorded,
): Withheld {
  const unstored = isInHistory === true ? results : [];
  return { ok: true, elements: [], kept: last.series, problem: FILL_PROBLEMS[fill], withheldFor: 'fill', unstored };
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
  return { ok: true, elements: [], kept: last.series, problem, withheldFor: 'loss' };
}
