import type { Alerting } from '../plan/alerting.ts';
import { type Alert, keyOf, stateOf } from './alert.ts';
import { MAX_ALERTS, type Result } from './expand-results.ts';

/** Prometheus keeps a resolved alert for this long, so that its end is sent more than once. */
export const RESOLVED_RETENTION_MS = 900_000;

interface Terms extends Pick<Alerting, 'forMs' | 'keepFiringForMs'> {
  /** While the rule's past is being read, an alert without a result stays as it is. */
  readonly isFilling?: boolean | undefined;
  /** A result without an alert of this rule continues one of these, which are by label key. */
  readonly offers?: ReadonlyMap<string, Alert>;
}

/**
 * Returns a rule's alerts after an evaluation with these results, which are by label key.
 *
 * @param sureMs returns the evaluation from which a result is certain. Only from then on does `for` count.
 */
export function nextAlerts(
  previous: readonly Alert[],
  results: ReadonlyMap<string, Result>,
  rule: Terms,
  timeMs: number,
  sureMs: (key: string) => number = () => -Infinity,
): readonly Alert[] {
  const known = new Map(previous.map((alert) => [keyOf(alert), alert]));
  const present = Array.from(results, ([key, { labels: found, annotations, value }]): Alert => {
    const before = known.get(key);
    const own = before?.resolvedAtMs === undefined ? before : undefined;
    const active = own ?? rule.offers?.get(key);
    const activeAtMs = active?.activeAtMs ?? timeMs;
    const isDue = (): boolean => timeMs - activeAtMs >= rule.forMs && timeMs - sureMs(key) >= rule.forMs;
    // Prometheus makes a firing alert pending again if `for` is raised, which would resolve what still holds.
    const firedAtMs = active?.firedAtMs ?? (isDue() ? timeMs : undefined);
    // What has been worked out from an alert's labels is cached by their identity.
    const labels = before?.labels ?? found;
    return { labels, annotations, value, activeAtMs, firedAtMs, resolvedAtMs: undefined, keepFiringSinceMs: undefined };
  });
  const missing = [...known].flatMap(([key, alert]) => (results.has(key) ? [] : (missed(alert, rule, timeMs) ?? [])));
  return [...present, ...bounded(missing, timeMs)];
}

function missed(alert: Alert, rule: Terms, timeMs: number): Alert | undefined {
  if (rule.isFilling === true && stateOf(alert) !== 'resolved') return alert;
  if (stateOf(alert) === 'pending') return undefined;
  if (alert.resolvedAtMs !== undefined) return timeMs - alert.resolvedAtMs > RESOLVED_RETENTION_MS ? undefined : alert;
  const keepFiringSinceMs = alert.keepFiringSinceMs ?? timeMs;
  if (timeMs - keepFiringSinceMs < rule.keepFiringForMs) return { ...alert, keepFiringSinceMs };
  return { ...alert, resolvedAtMs: timeMs, keepFiringSinceMs: undefined };
}

/** Labels that change at every evaluation pile up resolved alerts. Those that earlier snapshots have ended can go. */
function bounded(missing: readonly Alert[], timeMs: number): readonly Alert[] {
  return missing.length <= MAX_ALERTS
    ? missing
    : missing.filter(({ resolvedAtMs = timeMs }) => resolvedAtMs === timeMs);
}
