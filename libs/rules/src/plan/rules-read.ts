import type { Expression } from '@tandem/promql/syntax';

import { collectSelectors, mayRecord, type RecordingRule, type RuleGroup } from './rule.ts';

/** Returns the rules that some expressions read, directly or through other rules. */
export function rulesReadBy(
  expressions: readonly Expression[],
  groups: readonly RuleGroup[],
): ReadonlySet<RecordingRule> {
  const unread = new Set(groups.flatMap(({ rules }) => rules));
  const read = new Set<RecordingRule>();
  const selectors = expressions.flatMap(collectSelectors);
  for (const { matchers } of selectors) {
    for (const rule of unread) {
      if (!mayRecord(rule, matchers)) continue;
      unread.delete(rule);
      read.add(rule);
      selectors.push(...collectSelectors(rule.expression));
    }
  }
  return read;
}
