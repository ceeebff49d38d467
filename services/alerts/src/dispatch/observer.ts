import type {
  FailureReason,
  FlushedAlert,
  Group,
  Integration,
  NotificationReason,
  NotificationTarget,
  SendOutcome,
  SkipReason,
  Suppression,
} from '@tandem/alertmanager';

/** A flush of a group to one integration. */
export interface TargetFlush {
  readonly group: Group;
  readonly target: NotificationTarget;
  readonly integration: Integration;
  /** Time of the tick, Unix ms. */
  readonly tickMs: number;
  readonly position: number;
  /** Time to wait for the instances ahead of this one, which is the position times the peer timeout. */
  readonly waitMs: number;
  /** The log time by which the flush must end, Unix ms. */
  readonly deadlineMs: number;
}

/** The result of a flush to one integration. The decision log records it. */
export type TargetOutcome =
  | {
      readonly kind: 'sent';
      readonly reason: NotificationReason;
      /** Zero if only resolved alerts remained and `send_resolved` is off. */
      readonly attempts: number;
      readonly answer: string;
      /** True if the log was unavailable, so another instance may have sent the same notification. */
      readonly failOpen: boolean;
      readonly alerts: readonly FlushedAlert[];
    }
  | { readonly kind: 'skipped'; readonly reason: SkipReason }
  /** Since the tick, every alert has either left the group or become suppressed. */
  | { readonly kind: 'suppressed'; readonly suppression: Suppression }
  /** Another instance held the claim until the deadline. */
  | { readonly kind: 'held'; readonly owner: string }
  | {
      readonly kind: 'failed';
      readonly attempts: number;
      readonly reason: FailureReason;
      readonly message: string;
      readonly failOpen: boolean;
    }
  /** The instance stopped before it began to send. */
  | { readonly kind: 'stopped' };

/** Details that explain the outcome of a flush. Times are log time, Unix ms. */
export interface FlushDetails {
  readonly beganAtMs: number;
  readonly endedAtMs: number;
  /** A flush that ends as skipped may have failed a few times before a peer got through. */
  readonly attempts?: number;
  /** The alerts at the last check. Absent if the flush ended before checking them after its wait. */
  readonly suppression?: Suppression | undefined;
  /** Time of the target's previous notification, if one is known. */
  readonly lastNotifiedMs?: number | undefined;
}

export interface FlushObserver {
  attempt(flush: TargetFlush, outcome: SendOutcome, attempt: number, durationMs: number): void;
  ended(flush: TargetFlush, outcome: TargetOutcome, details: FlushDetails): void;
}

/** Observes every flush. The decision log and the notification metrics implement this. */
export interface AlertsObserver extends FlushObserver {
  /** Called when a flush begins, before its wait, even if no alert is suppressed. */
  suppressed(group: Group, suppression: Suppression, flush: BegunFlush): void;
}

/** A flush of a group, as known before its wait. */
export interface BegunFlush {
  /** Time of the tick, Unix ms. */
  readonly tickMs: number;
  /** The number of integrations of the receiver. The flush ends here if there are none. */
  readonly integrations: number;
}
