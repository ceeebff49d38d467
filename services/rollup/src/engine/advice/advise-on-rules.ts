import { type RecordingRule, type RuleGroup } from '../plan/rule.ts';
import { RuleChains } from './rule-chains.ts';

/** A warning about a rule that is valid but likely to cause trouble. */
export interface Advice {
  readonly group: RuleGroup;
  readonly rule: RecordingRule;
  readonly text: string;
}

/** The label that distinguishes the targets of a job. */
const TARGET_LABEL = 'instance';
/** The maximum number of federation tiers, including the scraping tier. */
const MAX_TIERS = 3;

/** Warns about rules that make common federation mistakes. */
export function adviseOnRules(groups: readonly RuleGroup[]): readonly Advice[] {
  const chains = new RuleChains(groups.flatMap(({ rules }) => rules));
  const seen = new Map<string, string>();
  return groups.flatMap((group) =>
    group.rules.flatMap((rule) =>
      [onRepeated(rule, group, seen), onTargets(rule, chains), onTiers(rule, chains)].flatMap((text) =>
        text === undefined ? [] : [{ group, rule, text }],
      ),
    ),
  );
}

function onRepeated(
  { record, labels, line }: RecordingRule,
  { file }: RuleGroup,
  seen: Map<string, string>,
): string | undefined {
  const names = labels.map(({ name, value }) => [name, value]).sort();
  const key = JSON.stringify([record, names]);
  const before = seen.get(key);
  if (before === undefined) seen.set(key, `${file}:${line}`);
  return before && `records the same metric with the same labels as ${before}: their series may be the same`;
}

function onTargets(rule: RecordingRule, chains: RuleChains): string | undefined {
  if (!chains.mayHaveLabel(rule, TARGET_LABEL)) return undefined;
  return `keeps the label "${TARGET_LABEL}": there are as many series as targets; aggregate it away before they are federated`;
}

function onTiers(rule: RecordingRule, chains: RuleChains): string | undefined {
  const chain = chains.chainOf(rule);
  if (chain.length <= MAX_TIERS) return undefined;
  return `is tier ${chain.length} of rules that read rules (${chain.join(' → ')}); a federation has ${MAX_TIERS} at most`;
}
