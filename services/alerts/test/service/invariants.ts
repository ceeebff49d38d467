import { alertHash, decideNotification, type Notification, type NotificationEntry } from '@tandem/alertmanager';

import { endOfTrouble, type Scenario } from './scenarios.ts';
import { type Delivery, type SimulatedCluster, START_MS } from './simulated-cluster.ts';

/** Allowed delay after a post or after the last fault. It covers a tick, the longest wait and retries. */
const BOUND_MS = 45_000;
/** Time allowed for recording a notification without faults. */
const RECORD_MS = 1000;
/** Time allowed for appending buffered records after an outage. */
const BACK_MS = 5000;

/** A redundant delivery, with the earlier deliveries for its group. */
export interface Duplicate {
  readonly delivery: Delivery;
  readonly before: readonly Delivery[];
}

function entryOf({ target, alerts }: Notification, timestampMs: number): NotificationEntry {
  const hashes = (resolved: boolean): ReadonlySet<string> =>
    new Set(alerts.filter((alert) => alert.resolved === resolved).map(({ labels }) => alertHash(labels)));
  const expiresAtMs = Number.MAX_SAFE_INTEGER;
  return { target, timestampMs, firing: hashes(false), resolved: hashes(true), receiverData: new Map(), expiresAtMs };
}

/** Finds deliveries that were redundant given the earlier ones. */
export function duplicates(deliveries: readonly Delivery[]): readonly Duplicate[] {
  const notified = new Map<string, Delivery[]>();
  return inOrder(deliveries).flatMap((delivery) => {
    const { key, notification, endedMs } = delivery;
    const before = [...(notified.get(key) ?? [])];
    notified.set(key, [...before, delivery]);
    const last = before.at(-1);
    const known = last && entryOf(last.notification, last.endedMs);
    const flush = {
      ...entryOf(notification, endedMs),
      sendResolved: true,
      repeatIntervalMs: 3_600_000,
      nowMs: endedMs,
    };
    return decideNotification(known, flush).send ? [] : [{ delivery, before }];
  });
}

/** Reports whether the delivery's decision is marked as fail-open. */
export function sentFailOpen({ flushes }: SimulatedCluster, { notification }: Delivery): boolean {
  return flushes.some(
    ({ outcome }) => outcome.kind === 'sent' && outcome.failOpen && outcome.alerts === notification.alerts,
  );
}

/** Reports whether a delivery was still unrecorded at that time, because its sender had died or lost the log. */
export function isRecordedLate(stage: SimulatedCluster, setting: Scenario, one: Delivery, untilMs: number): boolean {
  return diedUnrecorded(stage, setting, one) || outageIn(setting, one, untilMs) !== undefined;
}

/** Reports whether a delivery's sender had lost the log, and died before it could record or report the delivery. */
export function leftNoTrace(stage: SimulatedCluster, setting: Scenario, one: Delivery): boolean {
  return diedUnrecorded(stage, setting, one) && outageIn(setting, one, one.endedMs + RECORD_MS) !== undefined;
}

/** If an instance dies between sending and recording, no other instance can know about the notification. */
function diedUnrecorded({ deaths }: SimulatedCluster, setting: Scenario, one: Delivery): boolean {
  const outage = outageIn(setting, one, one.endedMs + RECORD_MS);
  const recordedMs = one.endedMs + RECORD_MS;
  const latestMs = outage === undefined ? recordedMs : Math.max(recordedMs, outage.endMs + BACK_MS);
  return deaths.some(({ instance, atMs }) => instance === one.instance && atMs >= one.beganMs && atMs <= latestMs);
}

/** Finds a log outage of the sender between the delivery and a later time. */
function outageIn(
  { instances }: Scenario,
  { instance, beganMs }: Delivery,
  untilMs: number,
): { endMs: number } | undefined {
  const outage = instances[Number(instance.split('-')[1])]?.outage;
  if (outage === undefined) return undefined;
  const fromMs = START_MS + outage.fromMs;
  const endMs = fromMs + outage.forMs;
  return fromMs <= untilMs && endMs + BACK_MS >= beganMs ? { endMs } : undefined;
}

/**
 * Reports whether a resolved notification without a firing one is explained by an abandoned claim, whose owner died or
 * could not release it. This does not excuse a duplicate resolved notification.
 */
export function isUncertainEnd(
  { deaths }: SimulatedCluster,
  { instances }: Scenario,
  { delivery: { beganMs, notification }, before }: Duplicate,
): boolean {
  const ends = endsOf(before.at(-1)?.notification);
  const isEnd = notification.alerts.every(({ resolved }) => resolved);
  const isNew = [...endsOf(notification)].some((end) => !ends.has(end));
  const isTrouble =
    deaths.some(({ atMs }) => atMs <= beganMs) ||
    instances.some(({ outage }) => outage !== undefined && START_MS + outage.fromMs <= beganMs);
  return isEnd && isNew && isTrouble;
}

/**
 * Reports whether a notification is about an alert that has ended and begun again since the last one. Alertmanager
 * pages twice for that too. Tandem leaves out the end between the two if it could not hear the alert's sender.
 */
export function isNewEpisode({ delivery, before }: Duplicate): boolean {
  const earlier = before.at(-1)?.notification.alerts ?? [];
  return delivery.notification.alerts.some(
    ({ fingerprint, resolved, startsAtMs }) =>
      !resolved && earlier.some((alert) => alert.fingerprint === fingerprint && alert.endsAtMs < startsAtMs),
  );
}

function endsOf(notification: Notification | undefined): ReadonlySet<string> {
  const over = notification?.alerts.filter(({ resolved }) => resolved) ?? [];
  return new Set(over.map(({ labels, endsAtMs }) => `${alertHash(labels)} ${endsAtMs}`));
}

/**
 * Finds groups whose last delivery is firing although all alerts resolved. A sender that lost the log and died before
 * it could claim or record is excused, because it left no trace.
 */
export function unresolved(stage: SimulatedCluster, setting: Scenario): readonly string[] {
  const last = new Map(inOrder(stage.deliveries).map((one) => [one.key, one]));
  return [...last.values()]
    .filter((one) => one.notification.alerts.some(({ resolved }) => !resolved) && !leftNoTrace(stage, setting, one))
    .map(({ key }) => key);
}

/** Finds alerts that fired long enough after the last fault but were not notified in time. */
export function lateFor({ deliveries }: SimulatedCluster, setting: Scenario): readonly string[] {
  return setting.posts
    .filter(({ atMs, lengthMs, name, n }) => {
      const byMs = Math.max(atMs, endOfTrouble(setting)) + BOUND_MS;
      if (atMs + lengthMs < byMs) return false;
      return !deliveries.some(
        ({ endedMs, notification }) =>
          endedMs <= START_MS + byMs &&
          notification.alerts.some(({ labels }) => labels.get('alertname') === name && labels.get('n') === n),
      );
    })
    .map(({ name, n, atMs }) => `${name} ${n} of ${atMs} ms`);
}

function inOrder(deliveries: readonly Delivery[]): readonly Delivery[] {
  return deliveries.toSorted((a, b) => a.endedMs - b.endedMs);
}
