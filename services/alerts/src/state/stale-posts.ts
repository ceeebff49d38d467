import type { Alert } from '@tandem/alertmanager';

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
    if (nowMs - this.#ranAtMs >= FREEZE_MS) this.#freeze = { fromMs: this.#ranAtMs, untilMs: nowMs };
    this.#ranAtMs = nowMs;
  }

  isStale({ endsAtMs }: Alert, known: Alert | undefined, nowMs: number): boolean {
    this.pulse(nowMs);
    const { fromMs, untilMs } = this.#freeze;
    if (endsAtMs > nowMs || Math.abs(nowMs - untilMs) > BACKLOG_MS) return false;
    // A repetition ends a lifetime after it was made. Half of that allows for the time in its sender's queue.
    const lifetimeMs = known === undefined ? 0 : known.endsAtMs - known.updatedAtMs;
    return endsAtMs > fromMs + lifetimeMs / 2;
  }
}
