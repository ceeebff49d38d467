import { isFarAhead } from '@tandem/prometheus/series';

import type { NotificationEntry } from './notification-log.ts';

/** The content that a flush would send to a target. */
export interface Flush {
  /** Alert hashes, from `alertHash`. */
  readonly firing: ReadonlySet<string>;
  readonly resolved: ReadonlySet<string>;
  readonly sendResolved: boolean;
  readonly repeatIntervalMs: number;
  /** The tick time, in Unix ms. */
  readonly nowMs: number;
  /** The present, which is later than the tick after a wait. Default: `nowMs`. */
  readonly clockMs?: number | undefined;
  /** True if the target may have received a firing notification that was never logged. */
  readonly isUncertain?: boolean | undefined;
}

/** The values of `notification_reason` in templates and payloads. */
export type NotificationReason =
  | 'first notification'
  | 'new alerts added'
  | 'all alerts resolved'
  | 'some alerts resolved'
  | 'repeat interval elapsed';

export type SkipReason =
  /** Nothing is firing, and nothing was ever sent. */
  | 'nothing firing'
  /** The target already knows that all alerts are resolved. */
  | 'already resolved'
  /** Somebody has taken every alert that fires. */
  | 'acknowledged'
  /** The last notification is still accurate, and the repeat interval has not elapsed. */
  | 'unchanged';

export type NotificationDecision =
  | { readonly send: true; readonly reason: NotificationReason }
  | { readonly send: false; readonly reason: SkipReason };

/** Decides whether to notify a target, given its last notification log entry. The first matching rule wins. */
export function decideNotification(entry: NotificationEntry | undefined, flush: Flush): NotificationDecision {
  if (flush.firing.size === 0) return decideAllResolved(entry, flush);
  if (entry === undefined) return send('first notification');
  if (!isSubset(flush.firing, entry.firing)) {
    return send(entry.firing.size === 0 ? 'first notification' : 'new alerts added');
  }
  if (flush.sendResolved && !isSubset(flush.resolved, entry.resolved)) return send('some alerts resolved');
  const { nowMs, repeatIntervalMs } = flush;
  const isDue = entry.timestampMs < nowMs - repeatIntervalMs || isFarAhead(entry.timestampMs, flush.clockMs ?? nowMs);
  return isDue ? send('repeat interval elapsed') : skip('unchanged');
}

/** When nothing fires, a target is notified only if it received, or may have received, a firing notification. */
function decideAllResolved(entry: NotificationEntry | undefined, { isUncertain = false }: Flush): NotificationDecision {
  if (isUncertain || (entry !== undefined && entry.firing.size > 0)) return send('all alerts resolved');
  return skip(entry === undefined ? 'nothing firing' : 'already resolved');
}

function send(reason: NotificationReason): NotificationDecision {
  return { send: true, reason };
}

function skip(reason: SkipReason): NotificationDecision {
  return { send: false, reason };
}

function isSubset(part: ReadonlySet<string>, whole: ReadonlySet<string>): boolean {
  if (part.size > whole.size) return false;
  for (const hash of part) if (!whole.has(hash)) return false;
  return true;
}
