import { isResolved, type Alert } from './alert.ts';

/**
 * Merges a received alert with the stored one if their time ranges overlap, and replaces the stored one otherwise.
 *
 * @param nowMs the receive time in log time, which decides whether either alert is resolved
 */
export function receiveAgain(old: Alert | undefined, received: Alert, nowMs: number): Alert {
  return old !== undefined && overlap(old, received) ? mergeAlerts(old, received, nowMs) : received;
}

/** Checks whether the new alert starts or ends strictly inside the old one. */
function overlap(old: Alert, received: Alert): boolean {
  const within = (timeMs: number): boolean => timeMs > old.startsAtMs && timeMs < old.endsAtMs;
  return within(received.endsAtMs) || within(received.startsAtMs);
}

/** Takes the more recently updated alert and gives it the earlier start time. */
export function mergeAlerts(one: Alert, other: Alert, nowMs: number): Alert {
  const [older, younger] = other.updatedAtMs < one.updatedAtMs ? [other, one] : [one, other];
  return {
    ...younger,
    startsAtMs: Math.min(older.startsAtMs, younger.startsAtMs),
    endsAtMs: outlasts(older, younger, nowMs) ? older.endsAtMs : younger.endsAtMs,
  };
}

/** The older alert's later end wins if both are resolved, or if the younger one fires and that end was explicit. */
function outlasts(older: Alert, younger: Alert, nowMs: number): boolean {
  if (older.endsAtMs <= younger.endsAtMs) return false;
  return isResolved(younger, nowMs) ? isResolved(older, nowMs) : !older.timeout;
}
