import { newerEntry, type NotificationEntry } from './notification-entry.ts';

/** Gives one instance the exclusive right to notify a target until it has done so or the claim expires. */
export interface Claim {
  /** The instance name. */
  readonly owner: string;
  /** The ID is unique, even among claims of the same owner. */
  readonly id: string;
  /** The expiry in log time, Unix ms. */
  readonly untilMs: number;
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
  const entry = record.kind === 'entry' ? newerEntry(state.entry, record.entry) : state.entry;
  return { entry, claim: claimAfter(state.claim, record, appendedAtMs) };
}

function claimAfter(known: Claim | undefined, record: NotificationRecord, appendedAtMs: number): Claim | undefined {
  if (record.kind === 'entry') return known?.id === record.claimId ? undefined : known;
  if (record.kind === 'release') return known?.owner === record.owner ? undefined : known;
  const isFree = known === undefined || isOver(known, appendedAtMs) || known.id === record.claim.id;
  return isFree ? record.claim : known;
}

function isOver({ untilMs }: Claim, logTimeMs: number): boolean {
  return logTimeMs >= untilMs;
}

/**
 * Checks whether a target may have received a notification that was never logged. That is possible when an instance
 * claimed it and then logged neither an entry nor a release.
 */
export function isUncertain({ entry, claim }: TargetState): boolean {
  return claim !== undefined && claim.untilMs > (entry?.timestampMs ?? 0);
}

/** The status of a target's claim from one instance's point of view. */
export type Standing =
  | { readonly kind: 'free' }
  | { readonly kind: 'mine' }
  /** Another claim is active until `untilMs` at the latest (log time, Unix ms). */
  | { readonly kind: 'held'; readonly owner: string; readonly untilMs: number };

/** Returns the claim status at a log time. `claimId` is the caller's own claim, if it has one. */
export function standingOf(state: TargetState, claimId: string | undefined, logTimeMs: number): Standing {
  const { claim } = state;
  if (claim === undefined || isOver(claim, logTimeMs)) return { kind: 'free' };
  return claim.id === claimId ? { kind: 'mine' } : { kind: 'held', owner: claim.owner, untilMs: claim.untilMs };
}
