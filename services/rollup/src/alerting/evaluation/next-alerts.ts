import { labelsKey } from '../../engine/grouping.ts';
import type { Alerting } from '../../engine/plan/alerting.ts';
import { type Alert, stateOf } from './alert.ts';
import { MAX_ALERTS, type Result } from './expand-results.ts';

/** Prometheus keeps a resolved alert for this long, so that its end is sent more than once. */
const RESOLVED_RETENTION_MS = 900_000;

type Durations = Pick<Alerting, 'forMs' | 'keepFiringForMs'>;

/** Returns a rule's alerts after an evaluation with these results, which are by label key. */
export function nextAlerts(
  previous: readonly Alert[],
  results: ReadonlyMap<string, Result>,
  rule: Durations,
  timeMs: number,
): readonly Alert[] {
  const known = new Map(previous.map((alert) => [labelsKey(alert.labels), alert]));
  const present = [...results].map(([key, result]) => {
    const before = known.get(key);
    const isNew = before === undefined || before.resolvedAtMs !== undefined;
    const since = isNew ? { activeAtMs: timeMs, firedAtMs: undefined } : before;
    return held({ ...since, ...result, resolvedAtMs: undefined, keepFiringSinceMs: undefined }, rule, timeMs);
  });
  const missing = [...known].flatMap(([key, alert]) => (results.has(key) ? [] : (missed(alert, rule, timeMs) ?? [])));
  return [...present, ...bounded(missing, timeMs)];
}

/** Applies `for`. Prometheus makes a firing alert pending again if it is raised, which would resolve what still holds. */
function held(alert: Alert, { forMs }: Durations, timeMs: number): Alert {
  return alert.firedAtMs === undefined && timeMs - alert.activeAtMs >= forMs ? { ...alert, firedAtMs: timeMs } : alert;
}

function missed(alert: Alert, rule: Durations, timeMs: number): Alert | undefined {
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
