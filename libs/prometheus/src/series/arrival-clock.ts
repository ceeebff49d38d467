import { FAR_AHEAD_MS, isFarAhead } from './sender-times.ts';

/** A lead of this many requests settles which clock is right, and it takes as many to undo it. */
const MAX_LEAD = 16;

/** A reading of both clocks of a process. */
export interface ClockReading {
  /** Unix ms. */
  readonly wallMs: number;
  /** The monotonic clock. */
  readonly elapsedMs: number;
}

/** The wall clock shows an earlier time than it has shown before. */
interface Doubt {
  /** The latest time that it has shown, Unix ms. */
  readonly sinceMs: number;
  /** How far the time without that step is ahead of the monotonic clock. */
  aheadMs: number;
  /** The size of the step. It is `Infinity` if the process was stopped, and only the senders know the time. */
  readonly stepMs: number;
  /** The requests that speak against the step, less those that speak for it. */
  lead: number;
}

/**
 * Tells when a request has arrived. That is the wall clock's time, unless the clock has gone back and most requests
 * show that the senders' clocks have not. Their samples would otherwise seem to come from the future.
 */
export class ArrivalClock {
  #last: ClockReading | undefined;
  #doubt: Doubt | undefined;

  /** Whether the wall clock is being overruled. */
  get isOverruling(): boolean {
    return (this.#doubt?.lead ?? 0) > 0;
  }

  /** Notes the last times of the log, Unix ms, before the first request. */
  recall(timesMs: readonly number[], { wallMs, elapsedMs }: ClockReading): void {
    const sinceMs = Math.min(...timesMs.filter((timeMs) => isFarAhead(timeMs, wallMs)));
    if (sinceMs !== Infinity) this.#doubt = { sinceMs, aheadMs: sinceMs - elapsedMs, stepMs: Infinity, lead: 0 };
  }

  /**
   * Returns the arrival time of a request, in whole Unix ms.
   *
   * @param findNewestMs returns its newest sample, if it has any. It is only called while the wall clock is in doubt.
   */
  arrive(reading: ClockReading, findNewestMs: () => number | undefined): number {
    const { wallMs, elapsedMs } = reading;
    const doubt = this.#doubtAt(reading);
    if (doubt === undefined) return wallMs;
    const newestMs = findNewestMs();
    if (newestMs !== undefined) vote(doubt, reading, newestMs);
    if (doubt.lead <= -MAX_LEAD) this.#doubt = undefined;
    return doubt.lead > 0 ? Math.round(elapsedMs + doubt.aheadMs) : wallMs;
  }

  #doubtAt(reading: ClockReading): Doubt | undefined {
    const { wallMs, elapsedMs } = reading;
    const last = this.#last ?? reading;
    this.#last = reading;
    const aheadMs = last.wallMs - last.elapsedMs;
    if (!this.isOverruling && isFarAhead(elapsedMs + aheadMs, wallMs))
      this.#doubt = { sinceMs: last.wallMs, aheadMs, stepMs: elapsedMs + aheadMs - wallMs, lead: 0 };
    if (this.#doubt !== undefined && !isFarAhead(elapsedMs + this.#doubt.aheadMs, wallMs)) this.#doubt = undefined;
    return this.#doubt;
  }
}

function vote(doubt: Doubt, { wallMs, elapsedMs }: ClockReading, newestMs: number): void {
  const steadyMs = elapsedMs + doubt.aheadMs;
  const latestMs = wallMs + doubt.stepMs + FAR_AHEAD_MS;
  // Timestamps that are old by both clocks, as a cloud exporter's, say nothing about either.
  if (isFarAhead(newestMs, latestMs) || isFarAhead(wallMs, newestMs)) return;
  const isAhead = newestMs > Math.min(wallMs + FAR_AHEAD_MS, (wallMs + steadyMs) / 2);
  // A backlog from before the step says nothing against a clock that the other requests bear out.
  if (!isAhead || isFarAhead(doubt.sinceMs, newestMs)) {
    if (doubt.lead <= 0 || Math.abs(newestMs - wallMs) <= FAR_AHEAD_MS) doubt.lead--;
    return;
  }
  doubt.lead = Math.min(MAX_LEAD, doubt.lead + 1);
  // The monotonic clock does not count the time for which the process was stopped, or the machine asleep.
  if (doubt.lead > 0) doubt.aheadMs = Math.max(doubt.aheadMs, Math.min(newestMs, latestMs) - elapsedMs);
}
