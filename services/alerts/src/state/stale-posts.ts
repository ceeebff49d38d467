import { type Alert, isResolved } from '@tandem/alertmanager';

/** A process that has not run for this long was frozen. */
const FREEZE_MS = 5000;
/** The requests that waited in its sockets are read within this time. */
const BACKLOG_MS = 10_000;

/**
 * Recognises posts that may have expired in a socket while the process was frozen. They look like resolutions. One
 * that is taken for stale by mistake does no harm, because its alert expires anyway.
 */
export class StalePosts {
  #ranAtMs = Infinity;
  #freeze = { fromMs: 0, untilMs: 0 };

  /** Notes that the process runs. Call it every second. */
  pulse(nowMs: number): void {
    if (nowMs - this.#ranAtMs >= FREEZE_MS) {
      // Reading the backlog can itself stall the process.
      const fromMs = this.#hasBacklogAt(this.#ranAtMs) ? this.#freeze.fromMs : this.#ranAtMs;
      this.#freeze = { fromMs, untilMs: nowMs };
    }
    this.#ranAtMs = nowMs;
  }

  isStale({ endsAtMs }: Alert, known: Alert | undefined, nowMs: number): boolean {
    this.pulse(nowMs);
    if (endsAtMs > nowMs || !this.#hasBacklogAt(nowMs)) return false;
    // A repetition ends a lifetime after it was made. Half of that allows for the time in its sender's queue.
    const lifetimeMs = known === undefined ? 0 : known.endsAtMs - known.updatedAtMs;
    return endsAtMs > this.#freeze.fromMs + lifetimeMs / 2;
  }

  #hasBacklogAt(timeMs: number): boolean {
    return Math.abs(timeMs - this.#freeze.untilMs) <= BACKLOG_MS;
  }
}

/**
 * Checks whether a past end may be that of a repetition from a long queue: the alert has expired here, and the post does
 * not cut it short. Such a post ends the alert, but must not make late copies of the fresh ones behind it.
 */
export function mayBeDelayed(posted: Alert, known: Alert | undefined, nowMs: number): boolean {
  if (known === undefined || !isResolved(known, nowMs) || (known.resolvedAtMs ?? 0) >= known.startsAtMs) return false;
  return posted.endsAtMs > known.endsAtMs || isResolved(known, known.updatedAtMs);
}
