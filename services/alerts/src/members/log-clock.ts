import type { Clock } from '@tandem/runtime/time';

/** Weight of a new measurement in the moving average. */
const WEIGHT = 0.2;
/** Slower round trips are too imprecise to use. */
const MAX_ROUND_TRIP_MS = 1000;
/** The clock stands still rather than step back by up to this much. A larger step means that a clock was reset. */
const MAX_STILL_MS = 2000;

/** Estimates log time from the local clock and the append times of this instance's heartbeats. */
export class LogClock implements Clock {
  readonly #local: Clock;
  #offsetMs: number | undefined;
  #lastMs = 0;

  constructor(local: Clock) {
    this.#local = local;
  }

  /** The lead of the log's clock over the local one, or 0 before the first measurement. */
  get offsetMs(): number {
    return this.#offsetMs ?? 0;
  }

  now(): number {
    const nowMs = Math.round(this.#local.now() + this.offsetMs);
    if (nowMs > this.#lastMs || this.#lastMs - nowMs > MAX_STILL_MS) this.#lastMs = nowMs;
    return this.#lastMs;
  }

  schedule(run: () => void, delayMs: number): () => void {
    return this.#local.schedule(run, delayMs);
  }

  /**
   * Updates the offset from a record that was just read back. `sentAtMs` is local time and `appendedAtMs` is log time.
   */
  observe(sentAtMs: number, appendedAtMs: number): void {
    const roundTripMs = this.#local.now() - sentAtMs;
    if (roundTripMs < 0 || roundTripMs > MAX_ROUND_TRIP_MS) return;
    // The append happened during the round trip. An estimate within those bounds needs no correction.
    const minMs = appendedAtMs - sentAtMs - roundTripMs;
    const maxMs = appendedAtMs - sentAtMs;
    const offsetMs = this.#offsetMs;
    const measuredMs = clamp(offsetMs ?? 0, minMs, maxMs);
    const isReset = offsetMs === undefined || Math.abs(measuredMs - offsetMs) > MAX_STILL_MS;
    this.#offsetMs = isReset ? measuredMs : offsetMs + WEIGHT * (measuredMs - offsetMs);
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}
