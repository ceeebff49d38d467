import type { PlannedGroup } from '@tandem/rules/groups';
import { UNSEALED_MS } from '@tandem/rules/parts';
import { isLong, windowsOf } from '@tandem/rules/reads';

interface LongestWindow {
  readonly planned: PlannedGroup;
  readonly rule: string;
  readonly reachMs: number;
}

/** Finds the rule that needs the most of the log after a restart. */
export function longestWindowIn(groups: readonly PlannedGroup[]): LongestWindow | undefined {
  let longest: LongestWindow | undefined;
  for (const planned of groups) {
    for (const each of planned.rules) {
      const rule = each.rule.alerting?.name ?? each.rule.record;
      for (const window of [each, ...(each.subqueries ?? [])].flatMap(({ reads }) => (reads ? windowsOf(reads) : []))) {
        const reachMs = Math.min(window.reachMs, isLong(window) ? UNSEALED_MS : Infinity);
        if (reachMs > (longest?.reachMs ?? 0)) longest = { planned, rule, reachMs };
      }
    }
  }
  return longest;
}
