import {
  alertHash,
  decideNotification,
  type FlushedAlert,
  type NotificationEntry,
  type NotificationReason,
  type ReceiverData,
  type Suppression,
} from '@tandem/alertmanager';

import type { TargetFlush, TargetOutcome } from './observer.ts';

/** A notification that is due. */
export interface PlannedNotification {
  readonly kind: 'due';
  readonly reason: NotificationReason;
  readonly alerts: readonly FlushedAlert[];
  readonly receiverData: ReceiverData;
  /** Time of the target's previous notification in Unix ms, or 0 if there was none. */
  readonly lastNotifiedMs: number;
}

export type NothingDue = Extract<TargetOutcome, { kind: 'skipped' | 'suppressed' }>;

/** What an instance knows about a target. */
interface TargetKnowledge {
  readonly entry: NotificationEntry | undefined;
  /** Whether an instance may have notified the target without recording it. */
  readonly isUncertain: boolean;
  /** Whether the log is unavailable, so that a peer may have a later entry. */
  readonly failOpen: boolean;
  readonly nowMs: number;
}

/** Decides what a target is to be told about the alerts that suppression has left. */
export function planNotification(
  { tickMs, group, integration }: TargetFlush,
  suppression: Suppression,
  knowledge: TargetKnowledge,
): PlannedNotification | NothingDue {
  const { entry: last, isUncertain, nowMs } = knowledge;
  if (suppression.alerts.length === 0) return { kind: 'suppressed', suppression };
  const alerts = suppression.alerts.filter((alert) => !isQuiet(alert) || last?.firing.has(alertHash(alert.labels)));
  const isTaken =
    suppression.alerts.some(({ isAcknowledged }) => isAcknowledged) &&
    alerts.every((alert) => alert.resolved || isQuiet(alert));
  if (alerts.every(isQuiet)) return { kind: 'skipped', reason: isTaken ? 'acknowledged' : 'unchanged' };
  // Without reminders the entry expires, although the receiver still knows what it says.
  const entry = isTaken ? last : trustedEntry(alerts, knowledge);
  const decision = decideNotification(entry, {
    ...hashAlerts(alerts),
    sendResolved: integration.sendResolved,
    repeatIntervalMs: group.route.options.repeatIntervalMs,
    nowMs: tickMs,
    clockMs: nowMs,
    isUncertain,
  });
  if (!decision.send) return { kind: 'skipped', reason: decision.reason };
  if (isTaken && decision.reason === 'repeat interval elapsed') return { kind: 'skipped', reason: 'acknowledged' };
  const isFirst = decision.reason === 'first notification';
  const receiverData = isFirst || entry === undefined ? new Map() : entry.receiverData;
  return { kind: 'due', reason: decision.reason, alerts, receiverData, lastNotifiedMs: last?.timestampMs ?? 0 };
}

/**
 * Such an alert stays as the receiver knows it, and causes no reminder. For one in doubt, a reminder would keep a dead
 * man's switch alive.
 */
function isQuiet({ isInDoubt = false, isAcknowledged = false }: FlushedAlert): boolean {
  return isInDoubt || isAcknowledged;
}

function trustedEntry(
  alerts: readonly FlushedAlert[],
  { entry, failOpen, nowMs }: TargetKnowledge,
): NotificationEntry | undefined {
  // A receiver that saw an alert fire must see it resolve, even if failed flushes let the entry expire.
  if (entry === undefined || alerts.every(({ resolved }) => resolved)) return entry;
  if (entry.expiresAtMs <= nowMs) return undefined;
  // Without the log, a peer may have reported the end of an alert that has begun again since this entry.
  const hasBegunAgain = ({ beganAgainAtMs = 0, startsAtMs }: FlushedAlert): boolean =>
    [beganAgainAtMs, failOpen ? startsAtMs : 0].some((atMs) => atMs > entry.timestampMs && atMs < nowMs);
  const begun = hashAlerts(alerts.filter(hasBegunAgain));
  if (begun.firing.size === 0) return entry;
  return { ...entry, firing: new Set([...entry.firing].filter((hash) => !begun.firing.has(hash))) };
}

export function hashAlerts(alerts: readonly FlushedAlert[]): Pick<NotificationEntry, 'firing' | 'resolved'> {
  const hashes = (resolved: boolean): ReadonlySet<string> =>
    new Set(alerts.filter((alert) => alert.resolved === resolved).map(({ labels }) => alertHash(labels)));
  return { firing: hashes(false), resolved: hashes(true) };
}
