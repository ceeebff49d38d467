import { readRuleFile } from '../src/files/read-rule-file.ts';
import { estimateCosts, type RuleCost } from '../src/plan/cost.ts';
import { planGroups } from '../src/plan/plan-groups.ts';
import type { PlannedGroup } from '../src/plan/planned-group.ts';

const MINUTE = 60_000;

/** Plans a rule after one that records `recorded`. */
export function planWithCost(
  expr: string,
  scrapeMs = 15_000,
): { readonly group: PlannedGroup; readonly cost: RuleCost } {
  const groups = [
    { name: 'a', rules: [{ record: 'recorded', expr: 'other' }] },
    { name: 'b', rules: [{ record: 'x', expr }] },
  ];
  const file = readRuleFile(JSON.stringify({ groups }), 'rules.yml', { intervalMs: MINUTE, queryOffsetMs: 0 });
  const planned = planGroups(file.ok ? file.groups : [], { maxWindowMs: 60 * MINUTE }).groups;
  const group = planned[1];
  const cost = [...estimateCosts(planned, scrapeMs).values()][1];
  if (group === undefined || cost === undefined) throw new Error(`cannot plan ${expr}`);
  return { group, cost };
}
