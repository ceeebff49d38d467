import { isUncertain } from '@tandem/alertmanager';
import { whenAborted } from '@tandem/runtime/time';

import type { NotificationLog } from '../nflog/notification-log.ts';

/** Watches a target until the signal aborts. Returns whether an instance has claimed it and recorded no notification. */
export async function isLeftUnfinished(log: NotificationLog, key: string, signal: AbortSignal): Promise<boolean> {
  const before = log.known(key).entry;
  await log.changed(key, signal);
  const wasClaimed = !signal.aborted;
  await whenAborted(signal);
  const state = log.known(key);
  return isUncertain(state) || (wasClaimed && state.entry === before);
}
