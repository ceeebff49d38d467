import { type Alert, isResolved } from '@tandem/alertmanager';

/**
 * Without the log, a peer may have been told of an alert's end. So if a post says that a firing alert began after it was
 * last heard of, this notes a resolution at that start, which the merge would otherwise hide.
 *
 * @param via the peer to which the alert was last posted, if it was not posted here
 */
export function withUnheardEnd(posted: Alert, known: Alert | undefined, via: string | undefined): Alert {
  const { startsAtMs, updatedAtMs: nowMs } = posted;
  if (known === undefined || isResolved(known, nowMs) || isResolved(posted, nowMs)) return posted;
  if (startsAtMs <= known.updatedAtMs || startsAtMs > nowMs) return posted;
  // Every repetition of a client that posts no start seems to begin now.
  return startsAtMs === nowMs && via === undefined ? posted : { ...posted, resolvedAtMs: startsAtMs };
}
