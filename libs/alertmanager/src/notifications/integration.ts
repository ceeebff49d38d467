import type { FlushedAlert } from '../groups/group-table.ts';
import type { LabelSet } from '../labels/label-set.ts';
import type { NotificationReason } from './decide-notification.ts';
import type { NotificationTarget, ReceiverData } from './notification-log.ts';

export interface Notification {
  readonly target: NotificationTarget;
  readonly groupLabels: LabelSet;
  readonly routeLabels: LabelSet;
  readonly reason: NotificationReason;
  /** The sorted alerts, at least one. Resolved alerts are included only with `send_resolved`. */
  readonly alerts: readonly FlushedAlert[];
  /** The integration's stored state for this group. */
  readonly receiverData: ReceiverData;
}

/** The values of `reason` in `alertmanager_notifications_failed_total`. */
export const FAILURE_REASONS = [
  'other',
  'clientError',
  'serverError',
  'contextCanceled',
  'contextDeadlineExceeded',
  'authError',
  'rateLimited',
  'templateError',
  'fileReadError',
  'configError',
  'encodingError',
  'requestError',
  'missingContext',
] as const;

export type FailureReason = (typeof FAILURE_REASONS)[number];

/** The result of one delivery attempt. Messages never contain secrets. */
export type SendOutcome =
  | {
      readonly outcome: 'sent';
      /** The receiver's response for the notification log, such as `200 OK`. */
      readonly answer: string;
      /** The new state to store. If absent, the old state is kept. */
      readonly receiverData?: ReceiverData;
      /** The number of templates that failed, so that their fields were sent unfinished. */
      readonly templateErrors?: number;
    }
  /** The failure is temporary. */
  | {
      readonly outcome: 'retry';
      readonly reason: FailureReason;
      readonly message: string;
      /** The wait that the receiver asked for. */
      readonly retryAfterMs?: number;
      /** Some recipients have the notification already. */
      readonly isPartial?: boolean;
    }
  /** The failure is permanent. */
  | { readonly outcome: 'failed'; readonly reason: FailureReason; readonly message: string };

/** One delivery channel of a receiver, such as a webhook. */
export interface Integration {
  /** The integration type, such as `webhook`. */
  readonly type: string;
  /** The index among the receiver's integrations of this type. */
  readonly index: number;
  readonly sendResolved: boolean;
  /** Makes one attempt. It never rejects, and it returns promptly when the signal aborts. */
  send(notification: Notification, signal: AbortSignal): Promise<SendOutcome>;
}
