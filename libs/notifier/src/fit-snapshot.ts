// Rollup admits only the alerts that fit into its own process. But a notifier also reads those of other instances, and
// those that were written with more memory.
import { labelsKey } from '@tandem/promql';
import { ALERTS_LEFT_OUT, bytesOfAlert, bytesOfAlerts, isActive, type RuleAlerts } from '@tandem/rules/snapshots';
import { FEW_ALERTS_BYTES, roomForAlerts } from '@tandem/runtime/memory';

import type { Announced } from './announced-alerts.ts';

/**
 * Leaves out the new alerts for which there is no memory. Those that have been announced stay.
 *
 * @param freeBytes what the other lanes leave of the budget
 */
export function fitRules(
  rules: readonly RuleAlerts[],
  announced: ReadonlyMap<string, Announced>,
  freeBytes: number,
): readonly RuleAlerts[] {
  const sized = rules.map((rule) => ({ rule, bytes: bytesOfAlerts(rule.alerts) }));
  const fitted = new Map<RuleAlerts, RuleAlerts>();
  let takenBytes = 0;
  for (const { rule, bytes } of sized.sort((a, b) => a.bytes - b.bytes)) {
    const roomBytes = roomForAlerts(freeBytes, takenBytes);
    if (bytes > roomBytes) fitted.set(rule, fitRule(rule, announced, roomBytes));
    takenBytes += Math.min(bytes, roomBytes);
  }
  return rules.map((rule) => fitted.get(rule) ?? rule);
}

function fitRule(rule: RuleAlerts, announced: ReadonlyMap<string, Announced>, roomBytes: number): RuleAlerts {
  let bytes = 0;
  for (const known of announced.values()) if (known.rule.key === rule.key) bytes += bytesOfAlert(known.alert);
  // The resolved alerts of a storm must not hold back the rule's next page.
  const hasFew = bytesOfAlerts(rule.alerts.filter(isActive)) <= FEW_ALERTS_BYTES;
  const alerts = rule.alerts.filter((alert) => {
    if ((hasFew && isActive(alert)) || announced.has(labelsKey(alert.labels))) return true;
    bytes += bytesOfAlert(alert);
    return bytes <= roomBytes;
  });
  return alerts.length === rule.alerts.length ? rule : { ...rule, alerts, error: rule.error || ALERTS_LEFT_OUT };
}
