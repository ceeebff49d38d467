import type { PlannedRule } from '../plan/planned-group.ts';
import type { RuleAlerts } from './alert.ts';

/**
 * Gives the rules of a snapshot the keys that they have in the current version of their group. Namesakes, which share
 * their name and labels, are numbered in order, so an edit of one can change the keys of the others.
 */
export function followRules(previous: readonly RuleAlerts[], current: readonly PlannedRule[]): readonly RuleAlerts[] {
  if (previous.length === 0) return previous;
  const expressions = new Map(current.flatMap(({ rule }) => (rule.alerting ? [[rule.alerting.key, rule.text]] : [])));
  const isInPlace = ({ key, expression }: RuleAlerts): boolean => expressions.get(key) === expression;
  if (previous.every(isInPlace)) return previous;
  const keys = new Map(previous.filter(isInPlace).map((rule) => [rule, rule.key]));
  const taken = new Set(keys.values());
  const assign = (candidatesOf: (rule: RuleAlerts) => readonly string[]): void => {
    for (const rule of previous) {
      const key = keys.has(rule) ? undefined : candidatesOf(rule).find((each) => !taken.has(each));
      if (key === undefined) continue;
      keys.set(rule, key);
      taken.add(key);
    }
  };
  const namesakesOf = ({ key }: RuleAlerts): readonly string[] =>
    [...expressions.keys()].filter((other) => hashOf(other) === hashOf(key));
  assign((rule) => namesakesOf(rule).filter((key) => expressions.get(key) === rule.expression));
  // The others have been edited or removed. They keep their place, unless a namesake has moved there.
  assign(({ key }) => [key]);
  assign(namesakesOf);
  assign(({ key }) => previous.map((_, index) => `${hashOf(key)}-${expressions.size + index}`));
  return previous.map((rule) => ({ ...rule, key: keys.get(rule) ?? rule.key }));
}

/** Returns the part of a rule's key that its namesakes share. */
export function hashOf(key: string): string {
  return key.replace(/-\d+$/u, '');
}
