/** Results come in bursts, so the delay of evaluations that keep up varies by about this much beyond an interval. */
const JITTER_MS = 10_000;
/** An evaluation that is this much later than usual, beyond an interval, still ends a catch-up. */
const CLOSE_MS = 1000;
/** A new group whose first evaluation is later than this may be working through a backlog. */
const FIRST_DELAY_MS = 20_000;
/** The usual delay may grow by this share of the time that passes. */
const DRIFT = 0.1;
/** A catch-up is judged over half an interval, within these bounds. */
const WINDOW_MS = { min: 15_000, max: 60_000 };
/** Evaluations that advance more slowly than this many times the clock are not catching up. They run late for good. */
const CATCH_UP_SPEED = 1.25;

/** An evaluation's time, and the time at which the log got its result. Both are Unix ms. */
export interface Arrival {
  readonly timeMs: number;
  readonly appendedAtMs: number;
  readonly intervalMs: number;
}

/** Whether the next evaluation should have followed by now. */
export function isOverdue({ appendedAtMs, intervalMs }: Arrival, nowMs: number): boolean {
  return nowMs - appendedAtMs > intervalMs + JITTER_MS;
}

/**
 * Tells the evaluations of a group that show the present from those that work through a backlog. A fixed limit on
 * their delay could not, because the usual delay depends on the senders and can be longer than a short outage.
 */
export class Pace {
  #newest: Arrival;
  #usualDelayMs: number;
  /** During a catch-up, how far the evaluations had got at the start of the current window. */
  #window: { readonly startMs: number; readonly timeMs: number } | undefined;

  /** @param isUsual whether the first evaluation is known to have shown the present */
  constructor(first: Arrival, isUsual: boolean) {
    this.#newest = first;
    this.#usualDelayMs = Math.min(delayOf(first), isUsual ? Infinity : FIRST_DELAY_MS);
    this.add(first);
  }

  get isCatchingUp(): boolean {
    return this.#window !== undefined;
  }

  add(arrival: Arrival): void {
    const { timeMs, appendedAtMs, intervalMs } = arrival;
    // The pause before this evaluation says nothing about the speed of those that follow it.
    if (this.isCatchingUp && isOverdue(this.#newest, appendedAtMs)) this.#window = { startMs: appendedAtMs, timeMs };
    const excessMs = delayOf(arrival) - this.#usualDelayMs - intervalMs;
    if (excessMs > JITTER_MS) this.#window ??= { startMs: appendedAtMs, timeMs };
    else if (excessMs < CLOSE_MS) this.#window = undefined;
    const driftMs = this.isCatchingUp ? 0 : (timeMs - this.#newest.timeMs) * DRIFT;
    this.#usualDelayMs = Math.min(delayOf(arrival), this.#usualDelayMs + driftMs);
    this.#newest = arrival;
    this.tick(appendedAtMs);
  }

  /** Ends a catch-up once the evaluations go on without gaining on the clock. */
  tick(nowMs: number): void {
    if (this.#window === undefined || isOverdue(this.#newest, nowMs)) return;
    const { timeMs, intervalMs } = this.#newest;
    const elapsedMs = nowMs - this.#window.startMs;
    if (elapsedMs < Math.min(Math.max(intervalMs / 2, WINDOW_MS.min), WINDOW_MS.max)) return;
    const isGaining = timeMs - this.#window.timeMs > elapsedMs * CATCH_UP_SPEED;
    this.#window = isGaining ? { startMs: nowMs, timeMs } : undefined;
    if (!isGaining) this.#usualDelayMs = delayOf(this.#newest);
  }
}

function delayOf({ timeMs, appendedAtMs }: Arrival): number {
  return appendedAtMs - timeMs;
}
