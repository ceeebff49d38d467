import { labelsKey } from '@tandem/promql';

import { nameOf, type PlannedGroup } from './planned-group.ts';
import { ruleNameOf } from './rule.ts';

/**
 * Finds the old versions of other groups from which each group has taken a rule. Such a group has to begin where they
 * end, or the rule would miss the evaluations in between.
 *
 * @param groups all that run, with newer versions first
 */
export function originsAmong(groups: readonly PlannedGroup[]): (group: PlannedGroup) => readonly PlannedGroup[] {
  const older = [...Map.groupBy(groups, nameOf).values()].flatMap((versions) => versions.slice(1));
  if (older.length === 0) return () => [];
  const all = older.flatMap((old) => outputsOf(old).map((output) => ({ old, output })));
  const byOutput = Map.groupBy(all, ({ output }) => output);
  return (group) => {
    const having = outputsOf(group).flatMap((output) => byOutput.get(output) ?? []);
    return [...new Set(having.map(({ old }) => old))].filter((old) => nameOf(old) !== nameOf(group));
  };
}

function outputsOf({ rules, group: { tenant = '' } }: PlannedGroup): readonly string[] {
  return rules.flatMap(({ rule }) =>
    ruleNameOf(rule) === '' ? [] : [`${tenant} ${ruleNameOf(rule)} ${labelsKey(rule.labels)}`],
  );
}
