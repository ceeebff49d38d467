import type { PlannedGroup, PlannedRule } from '../engine/plan/planned-group.ts';
import type { RuleOutlook } from '../past/past.ts';
import type { GroupReport, RuleReport } from './rules-report.ts';

/** Says until when new rules lack some of their past. Only the instance with a group's home knows that. */
export function withOutlooks(
  reports: readonly GroupReport[],
  groups: readonly PlannedGroup[],
  outlooks: ReadonlyMap<PlannedRule['rule'], RuleOutlook>,
): readonly GroupReport[] {
  // The reports are in the order of the groups, and list the rules that run before those that are skipped.
  return reports.map((report, group) => {
    const withOutlook = (rule: RuleReport, index: number): RuleReport => {
      const planned = groups[group]?.rules[index];
      const { wholeMs, firesMs } = (planned && outlooks.get(planned.rule)) ?? {};
      return {
        ...rule,
        ...(wholeMs !== undefined && { incompleteUntil: new Date(wholeMs).toISOString() }),
        ...(firesMs !== undefined && rule.type === 'alerting' && { pendingUntil: new Date(firesMs).toISOString() }),
      };
    };
    return { ...report, rules: report.rules.map(withOutlook) };
  });
}
