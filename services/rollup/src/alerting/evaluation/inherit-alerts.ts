// Passes the alerts of rules that are gone on to their heirs.
import { groupBy } from '../../engine/maps.ts';
import type { PlannedGroup, PlannedRule } from '../../engine/plan/planned-group.ts';
import { type Alert, keyOf, type RuleAlerts, type Snapshot, stateOf } from './alert.ts';
import { followRules } from './follow-rules.ts';
import type { Heir, Heirs, PlacedAlert } from './heirs.ts';

/** A pending or firing alert whose group no longer has its rule. */
export interface Orphan extends PlacedAlert {
  readonly heir: Heir;
}

/**
 * Returns the active alerts whose rule an edit has taken out of a group, each with the configured rule that continues it.
 *
 * @param rules the group's configured rules, which are none if it is gone
 */
export function orphansIn(snapshots: readonly Snapshot[], rules: readonly PlannedRule[], heirs: Heirs): Orphan[] {
  const keys = new Set(rules.map(({ rule }) => rule.alerting?.key));
  const orphans: Orphan[] = [];
  for (const place of snapshots) {
    for (const rule of followRules(place.rules, rules).filter(({ key }) => !keys.has(key))) {
      for (const alert of rule.alerts.filter((each) => stateOf(each) !== 'resolved')) {
        const heir = heirs.of({ place, rule, alert });
        if (heir !== undefined) orphans.push({ place, rule, alert, heir });
      }
    }
  }
  return orphans;
}

/** Returns one tenant's alerts in a group, with the orphans under the rules of that group which inherit them. */
export function withOrphans(
  previous: readonly RuleAlerts[],
  { rules }: PlannedGroup,
  orphans: readonly Orphan[],
): readonly RuleAlerts[] {
  const moved = new Set(orphans.map(({ alert }) => alert));
  const byKey = new Map<string, RuleAlerts>();
  for (const rule of followRules(previous, rules))
    byKey.set(rule.key, { ...rule, alerts: rule.alerts.filter((alert) => !moved.has(alert)) });
  for (const [{ rule, alerting }, own] of groupBy(orphans, ({ heir }) => heir)) {
    const { name, key, labels } = alerting;
    // The next evaluation tells by the expression whether the rule has been edited.
    const expression = own[0]?.rule.expression ?? rule.text;
    const alerts = new Map(byKey.get(key)?.alerts.map((alert) => [keyOf(alert), alert]));
    for (const { alert } of own) if (replaces(alert, alerts.get(keyOf(alert)))) alerts.set(keyOf(alert), alert);
    byKey.set(key, { name, key, labels, expression, error: '', alerts: [...alerts.values()] });
  }
  return [...byKey.values()];
}

/**
 * Returns the pending and firing alerts of rules whose expression has been edited since they last ran, by label key.
 * Any rule of the group that now has such a result goes on with the alert, because one rule may have become several.
 */
export function alertsOfEdited(
  previous: readonly RuleAlerts[],
  rules: readonly PlannedRule[],
): ReadonlyMap<string, Alert> {
  const isEdited = ({ key, expression }: RuleAlerts): boolean =>
    rules.some(({ rule }) => rule.alerting?.key === key && rule.text !== expression);
  const active = previous
    .filter(isEdited)
    .flatMap(({ alerts }) => alerts.filter((each) => stateOf(each) !== 'resolved'));
  return new Map(active.map((alert) => [keyOf(alert), alert]));
}

/** Of two alerts with the same labels, the one that has held for longer counts, unless it is known to have ended. */
function replaces({ activeAtMs }: Alert, known: Alert | undefined): boolean {
  if (known === undefined) return true;
  if (known.resolvedAtMs !== undefined) return known.resolvedAtMs < activeAtMs;
  return stateOf(known) === 'pending' && activeAtMs < known.activeAtMs;
}
