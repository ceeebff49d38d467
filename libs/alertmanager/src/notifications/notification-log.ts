import { isFarAhead } from '@tandem/prometheus/series';

import type { RouteOptions } from '../routing/route.ts';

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
export function newerEntry(existing: NotificationEntry | undefined, incoming: NotificationEntry): NotificationEntry {
  return existing === undefined || existing.timestampMs < incoming.timestampMs ? incoming : existing;
}

/** An entry lives for twice the repeat interval, capped by the retention, but for at least two group intervals. */
export function entryExpiresAtMs(
  sentAtMs: number,
  { repeatIntervalMs, groupIntervalMs }: Pick<RouteOptions, 'repeatIntervalMs' | 'groupIntervalMs'>,
  retentionMs: number,
): number {
  return sentAtMs + Math.max(Math.min(retentionMs, 2 * repeatIntervalMs), 2 * groupIntervalMs);
}

/** Gives one instance the exclusive right to notify a target until it has done so or the claim expires. */
export interface Claim {
  /** The instance name. */
  readonly owner: string;
  /** The ID is unique, even among claims of the same owner. */
  readonly id: string;
  /** The expiry in log time, Unix ms. */
  readonly untilMs: number;
  /** The log time at which it was made. */
  readonly sinceMs?: number;
}

/** The parts of a notification log record that affect a target's state. */
export type NotificationRecord =
  | { readonly kind: 'claim'; readonly claim: Claim }
  /** A notification was sent, which ends its claim if it had one. */
  | { readonly kind: 'entry'; readonly entry: NotificationEntry; readonly claimId?: string | undefined }
  /** An instance gave up its claim. */
  | { readonly kind: 'release'; readonly owner: string };

/** A target's state according to the notification log. */
export interface TargetState {
  readonly entry?: NotificationEntry | undefined;
  /** The latest winning claim, which may have expired. */
  readonly claim?: Claim | undefined;
}

/** Applies a record. The newest entry wins by timestamp, and the first claim wins by log order. */
export function applyNotification(state: TargetState, record: NotificationRecord, appendedAtMs: number): TargetState {
  const rival = isFarAhead(state.entry?.timestampMs, appendedAtMs) ? undefined : state.entry;
  const entry = record.kind === 'entry' ? newerEntry(rival, record.entry) : state.entry;
  return { entry, claim: claimAfter(state.claim, record, appendedAtMs) };
}

function claimAfter(existing: Claim | undefined, record: NotificationRecord, appendedAtMs: number): Claim | undefined {
  if (record.kind === 'entry') return existing?.id === record.claimId ? undefined : existing;
  if (record.kind === 'release') return existing?.owner === record.owner ? undefined : existing;
  const isFree = existing === undefined || isExpired(existing, appendedAtMs) || existing.id === record.claim.id;
  return isFree ? record.claim : existing;
}

function isExpired({ untilMs, sinceMs }: Claim, logTimeMs: number): boolean {
  return logTimeMs >= untilMs || isFarAhead(sinceMs, logTimeMs);
}

/**
 * Checks whether a target may have received a notification that was never logged. That is possible when an instance
 * claimed it and then logged neither an entry nor a release.
 */
export function isUncertain({ entry, claim }: TargetState): boolean {
  return claim !== undefined && claim.untilMs > (entry?.timestampMs ?? 0);
}

/** The status of a target's claim from one instance's point of view. */
export type ClaimStatus =
  | { readonly kind: 'free' }
  | { readonly kind: 'mine' }
  /** Another claim is active until `untilMs` at the latest (log time, Unix ms). */
  | { readonly kind: 'held'; readonly owner: string; readonly untilMs: number };

/** Returns the claim status at a log time. `claimId` is the caller's own claim, if it has one. */
export function claimStatusOf(state: TargetState, claimId: string | undefined, logTimeMs: number): ClaimStatus {
  const { claim } = state;
  if (claim === undefined || isExpired(claim, logTimeMs)) return { kind: 'free' };
  return claim.id === claimId ? { kind: 'mine' } : { kind: 'held', owner: claim.owner, untilMs: claim.untilMs };
}
