import { type RouteOptions } from '../routing/route.ts';

/** One integration of a receiver, for one group. */
export interface NotificationTarget {
  readonly groupKey: string;
  readonly receiver: string;
  /** The integration type, such as `webhook`. */
  readonly integration: string;
  /** The index among the receiver's integrations of this type. */
  readonly index: number;
}

/** State that an integration stores per group, such as a message ID. */
export type ReceiverData = ReadonlyMap<string, string | number>;

/** The last notification sent to a target. Times are Unix ms. */
export interface NotificationEntry {
  readonly target: NotificationTarget;
  /** The time it was sent. */
  readonly timestampMs: number;
  /** Alert hashes, from `alertHash`. */
  readonly firing: ReadonlySet<string>;
  readonly resolved: ReadonlySet<string>;
  readonly receiverData: ReceiverData;
  /** The time after which the entry may be garbage collected. */
  readonly expiresAtMs: number;
}

/** Returns a target's key in the notification log. */
export function notificationKey({ groupKey, receiver, integration, index }: NotificationTarget): string {
  return `${groupKey}:${receiver}/${integration}/${index}`;
}

/** Picks the entry that was sent later. The existing entry wins a tie. */
export function newerEntry(known: NotificationEntry | undefined, other: NotificationEntry): NotificationEntry {
  return known === undefined || known.timestampMs < other.timestampMs ? other : known;
}

/** An entry lives for twice the repeat interval, capped by the retention, but for at least two group intervals. */
export function entryExpiresAtMs(
  sentAtMs: number,
  { repeatIntervalMs, groupIntervalMs }: Pick<RouteOptions, 'repeatIntervalMs' | 'groupIntervalMs'>,
  retentionMs: number,
): number {
  return sentAtMs + Math.max(Math.min(retentionMs, 2 * repeatIntervalMs), 2 * groupIntervalMs);
}
