// Passes the alerts of rules that are edited or gone on to their heirs (see "Edits" in rollup's SPEC.md).

import { groupNameOf, type PlannedGroup, type PlannedRule } from '../plan/planned-group.ts';
import { shortKeyOf } from '../plan/rule-reads.ts';
import { type Alert, isActive, keyOf, type RuleAlerts, type Snapshot, stateOf } from './alert.ts';
import { followRules, hashOf } from './follow-rules.ts';
import { type Heir, Heirs, isIn, type PlacedAlert } from './heirs.ts';

/** Summaries keep the alerts that a group has been offered under this key, until their lane is evaluated. */
export const OFFERED = 'offered';

/** A pending or firing alert whose rule has been edited, or taken out of its group. */
export interface Orphan extends PlacedAlert {
  /** The rule that takes it over. There is none if its own rule keeps it, or if no rule may yield it. */
  readonly successor: Heir | undefined;
}

/** The orphans that a version of a group gets before its first tick. */
export interface Inheritance {
  /** These become the alerts of their successors. */
  readonly taken: readonly (Orphan & { readonly successor: Heir })[];
  /** The group goes on with one of these only if it has that result at its next evaluation. */
  readonly offered: readonly Orphan[];
}

/** @param rules the configured rules of the snapshots' group, which are none if it is gone */
export function orphansIn(snapshots: readonly Snapshot[], rules: readonly PlannedRule[], heirs: Heirs): Orphan[] {
  const expressions = new Map(rules.map(({ rule }) => [rule.alerting?.key, rule.text]));
  const isOutdated = ({ key, expression }: RuleAlerts): boolean =>
    key !== OFFERED && expressions.get(key) !== expression;
  const orphans: Orphan[] = [];
  for (const place of snapshots) {
    for (const rule of followRules(place.rules, rules).filter(isOutdated)) {
      for (const alert of rule.alerts.filter(isActive)) {
        const placed = { place, rule, alert };
        orphans.push({ ...placed, successor: expressions.has(rule.key) ? undefined : heirs.of(placed)[0] });
      }
    }
  }
  return orphans;
}

/** A version that a later edit has already replaced takes the orphans of the rules that keep their name and labels. */
export function inheritanceOf(planned: PlannedGroup, orphans: readonly Orphan[]): Inheritance {
  const isOwn = ({ planned: { id }, alerting }: Heir): boolean =>
    groupNameOf(id) === groupNameOf(planned.id) &&
    planned.rules.some(({ rule }) => rule.alerting?.key === alerting.key);
  const isTaken = (orphan: Orphan): orphan is Inheritance['taken'][number] =>
    orphan.successor !== undefined && isOwn(orphan.successor);
  const own = new Heirs([planned]);
  const isOffered = (orphan: Orphan): boolean => !isIn(planned, orphan.place) && own.of(orphan).length > 0;
  return {
    taken: orphans.filter(isTaken),
    offered: orphans.filter((orphan) => !isTaken(orphan) && isOffered(orphan)),
  };
}

/** Returns one tenant's alerts in a group, with those that it inherits. */
export function withInheritance(
  previous: readonly RuleAlerts[],
  { rules }: PlannedGroup,
  { taken, offered }: Inheritance,
): readonly RuleAlerts[] {
  const moved = new Set(taken.map(({ alert }) => alert));
  const byKey = new Map<string, RuleAlerts>();
  for (const rule of followRules(previous, rules))
    byKey.set(rule.key, { ...rule, alerts: rule.alerts.filter((alert) => !moved.has(alert)) });
  const add = (rule: Omit<RuleAlerts, 'error' | 'alerts'>, orphans: readonly Orphan[]): void => {
    const alerts = new Map(byKey.get(rule.key)?.alerts.map((alert) => [keyOf(alert), alert]));
    for (const { alert } of orphans) if (replaces(alert, alerts.get(keyOf(alert)))) alerts.set(keyOf(alert), alert);
    byKey.set(rule.key, { ...rule, error: '', alerts: [...alerts.values()] });
  };
  for (const [{ rule, alerting }, own] of Map.groupBy(taken, ({ successor }) => successor)) {
    const { name, key, labels } = alerting;
    // The next evaluation tells by the expression whether the rule has been edited.
    add({ name, key, labels, expression: own[0]?.rule.expression ?? rule.text }, own);
  }
  if (offered.length > 0) add({ name: '', key: OFFERED, labels: [], expression: '' }, offered);
  return [...byKey.values()];
}

/**
 * Returns by label key the alerts that any rule of a group goes on with if it has their result, because one rule may
 * have become several. They are those that it has been offered, and those of its own rules that are edited or gone.
 */
export function offersIn(previous: readonly RuleAlerts[], rules: readonly PlannedRule[]): ReadonlyMap<string, Alert> {
  const isCurrent = ({ key, expression }: RuleAlerts): boolean =>
    rules.some(({ rule }) => rule.alerting?.key === key && rule.text === expression);
  const active = previous.flatMap((rule) => (isCurrent(rule) ? [] : rule.alerts.filter(isActive)));
  return new Map(active.map((alert) => [keyOf(alert), alert]));
}

/** Returns a key for the alerts that an edited rule has lost. It is that of a namesake which no group has. */
export function keyOfLost({ key, expression }: RuleAlerts): string {
  return `${hashOf(key)}-${Number.parseInt(shortKeyOf(expression), 36)}`;
}

/** Of two alerts with the same labels, the one that has held for longer counts, unless it is known to have ended. */
function replaces(alert: Alert, known: Alert | undefined): boolean {
  const { activeAtMs } = alert;
  if (known === undefined) return true;
  if (known.resolvedAtMs !== undefined) return known.resolvedAtMs < activeAtMs;
  return stateOf(known) === 'pending' && (stateOf(alert) === 'firing' || activeAtMs < known.activeAtMs);
}
