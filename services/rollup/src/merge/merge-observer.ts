import type { LaneOutcome } from '@tandem/rules/merge';
import { type PlannedGroup, ruleNameOf } from '@tandem/rules/groups';

import type { Recorded } from '../records/rollups.ts';

export interface MergeObserver {
  recorded(group: PlannedGroup, timeMs: number, series: number): void;
  failed(group: PlannedGroup, rule: string, problem: string, timeMs: number): void;
  /** A rule has no result, because it depends on samples that the log has lost. */
  lost(group: PlannedGroup): void;
  templateFailed(group: PlannedGroup, rule: string, problem: string): void;
  /** Results are not forwarded, because the stream has the same series. */
  withheld(group: PlannedGroup, results: Recorded['elements']): void;
  /** Evaluations were skipped because a source partition did not send its partials. */
  skipped(group: PlannedGroup, evaluations: number): void;
  /** A record, or a native histogram in it, could not be decoded. */
  unreadable(topic: 'partials' | 'rollups' | 'windows', problem: string): void;
  /** A primary began a group although another partition had not recorded the evaluations before. */
  beganEarly(group: PlannedGroup, behind: number): void;
  /** A group is no longer evaluated in this partition. */
  gone(group: PlannedGroup): void;
}

export function reportFailures(
  observer: MergeObserver,
  planned: PlannedGroup,
  { outcomes, steps }: LaneOutcome,
  timeMs: number,
): void {
  for (const { of, outcome } of [
    ...steps,
    ...outcomes.map((outcome, index) => ({ of: planned.rules[index], outcome })),
  ]) {
    const { problem } = outcome;
    const withheldFor = outcome.ok ? outcome.withheldFor : undefined;
    if (withheldFor === 'loss') observer.lost(planned);
    if (withheldFor === undefined && problem !== undefined)
      observer.failed(planned, of === undefined ? '' : ruleNameOf(of.rule) || of.rule.text, problem, timeMs);
  }
}
