// How long a sample of the elected replica may wait, and for whom (SPEC.md, "The floor"). It is pure.
import { type Progress, progressOf, type Situation } from './situation.ts';
import { BATCHES_MS, DELIVERY_MS, SILENCE_MS } from './waits.ts';

/** What the wait for a cohort depends on. Times are ms. */
export interface Pace {
  /** This is NaN if it is unknown. */
  readonly intervalMs: number;
  /** The time that its source had reached at its last scrape, Unix ms. */
  readonly seenMs: number;
}

/**
 * Checks whether a standby is worth waiting for. It has to be current: with scrapes every 15 s, the others have not sent
 * for over 25 s without it, and its samples arrive at most 30 s later than the elected replica's, unless it is
 * just catching up.
 */
export function isWaitedFor(standby: Progress, pace: Pace, situation: Situation): boolean {
  const intervalMs = pace.intervalMs || 0;
  // Only one that was already silent when the hole began is then taken to be down.
  if (situation.awaitsBacklogs) return standby.heardAtMs >= pace.seenMs - intervalMs - SILENCE_MS;
  const lagOf = ({ heardAtMs, reachedMs }: Progress): number => heardAtMs - reachedMs;
  const isBehind = lagOf(standby) > lagOf(progressOf(situation, situation.elected) ?? standby) + DELIVERY_MS;
  return (!isBehind || standby.mayOvertake) && standby.silentMs <= intervalMs + BATCHES_MS;
}

/** Returns how long a stale marker may wait. Only a standby's next scrape shows whether the target is down for both. */
function markerWaitMs(arrivedMs: number, pace: Pace, situation: Situation): number {
  const { replicas, elected, waitMs, nowMs } = situation;
  const turnMs = (pace.intervalMs || 0) + BATCHES_MS;
  // One that comes back only when the marker is due was not current in time.
  const isBackTooLate = ({ heardAtMs, pauseMs = 0 }: Progress): boolean =>
    heardAtMs - pauseMs < arrivedMs - turnMs && heardAtMs > arrivedMs + waitMs;
  const isAwaited = (other: Progress): boolean =>
    other.replica !== elected &&
    nowMs - other.heardAtMs <= turnMs &&
    !isBackTooLate(other) &&
    isWaitedFor(other, pace, situation);
  return replicas.some(isAwaited) ? Math.max(waitMs, turnMs) : waitMs;
}

/** Checks whether samples that arrived at a log time have waited as long as they may. */
export function hasWaited(arrivedMs: number, isMarker: boolean, pace: Pace, situation: Situation): boolean {
  return situation.nowMs - arrivedMs >= (isMarker ? markerWaitMs(arrivedMs, pace, situation) : situation.waitMs);
}
