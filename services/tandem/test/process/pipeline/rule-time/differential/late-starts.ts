// The rules of a new cluster may begin one evaluation late, because nothing waits for a sender that is still unknown.
// Prometheus is then asked again without that evaluation, so that all later values and pages are still compared exactly.
import type { Points } from '../stage.ts';
import { INTERVAL, type Rule, type RuleFile } from './rules.ts';

/** Every cluster has this result from its first evaluation on. */
const OWN_SUM = 'own_sum ';

export interface LateStart {
  readonly cluster: string;
  /** The evaluation that Tandem has left out, in seconds. */
  readonly at: number;
}

/** The clusters that are there from the start of a run are not new. */
export function lateStartsIn(
  expected: ReadonlyMap<string, Points>,
  recorded: ReadonlyMap<string, Points>,
): readonly LateStart[] {
  return [...expected].flatMap(([name, points]) => {
    const at = Math.min(...points.keys());
    const isLate = at > INTERVAL && Math.min(...(recorded.get(name)?.keys() ?? [])) === at + INTERVAL;
    return name.startsWith(OWN_SUM) && isLate ? [{ cluster: name.slice(OWN_SUM.length), at }] : [];
  });
}

export function withLateStarts(file: RuleFile, starts: readonly LateStart[]): RuleFile {
  const exceptions = starts.map(
    ({ cluster, at }) => ` unless on (cluster) label_replace(vector(time()) == ${at}, "cluster", "${cluster}", "", "")`,
  );
  const late = (rule: Rule): Rule => ({ ...rule, expr: `(${rule.expr})${exceptions.join('')}` });
  const groups = file.groups.map((group) =>
    group.name === 'own' ? { ...group, rules: group.rules.map(late) } : group,
  );
  return { ...file, groups };
}
