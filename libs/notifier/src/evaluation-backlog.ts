/** Results come in bursts, so the delay of evaluations that keep up varies by about this much beyond an interval. */
const JITTER_MS = 10_000;
/** An evaluation that is this much later than usual, beyond an interval, still ends a catch-up. */
const CLOSE_MS = 1000;
/** Rollup waits up to this much longer, beyond an interval, from the moment at which it finds a cluster behind. */
const SLIP_MS = 30_000;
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
  /** When the sources ran the evaluation. They leave this out after an outage or a backlog. */
  readonly dueAtMs?: number | undefined;
}

/** Whether a first evaluation has come too soon to be part of a backlog. */
export function isPunctual(first: Arrival, queryOffsetMs = 0): boolean {
  return delayOf(first) - queryOffsetMs <= FIRST_DELAY_MS;
}

/** Whether the next evaluation should have followed by now. */
export function isOverdue({ appendedAtMs, intervalMs }: Omit<Arrival, 'timeMs'>, nowMs: number): boolean {
  return nowMs - appendedAtMs > intervalMs + JITTER_MS;
}

/**
 * Tells the evaluations of a group that show the present from those that work through a backlog. A fixed limit on
 * their delay could not, because the usual delay depends on the senders and can be longer than a short outage. Nor can
 * dedup's verdict on the senders: they are all live while a rollup that was away catches up.
 */
export class EvaluationBacklog {
  #newest: Arrival;
  /** Whether the usual delay has been seen, and is no guess. */
  #isKnown: boolean;
  #usualDelayMs: number;
  /** During a catch-up, how far the evaluations had got at the start of the current window. */
  #window: { readonly startMs: number; readonly timeMs: number } | undefined;
  /** During a catch-up, the delay with which the evaluations went on after their last pause. */
  #resumedDelayMs = Infinity;
  /** While the evaluations keep pace at a later delay than they used to have, that earlier one and the present one. */
  #lag: { earlierMs: number; delayMs: number } | undefined;

  /** @param isUsual whether the first evaluation is known to have shown the present */
  constructor(first: Arrival, isUsual: boolean) {
    this.#newest = first;
    this.#isKnown = isUsual || isPunctual(first);
    this.#usualDelayMs = Math.min(delayOf(first), isUsual ? Infinity : FIRST_DELAY_MS);
    this.add(first);
  }

  get isCatchingUp(): boolean {
    return this.#window !== undefined;
  }

  /** Whether any evaluation may be the first of a catch-up, because they all come later than they used to. */
  get isLagging(): boolean {
    return this.#lag !== undefined;
  }

  /** Returns a copy that has gone on with another group's evaluation, if that is for the same time or the next. */
  continuedBy(next: Arrival): EvaluationBacklog | undefined {
    const stepMs = next.timeMs - this.#newest.timeMs;
    if (stepMs < 0 || stepMs > next.intervalMs) return undefined;
    const backlog = new EvaluationBacklog(this.#newest, true);
    backlog.#isKnown = this.#isKnown;
    backlog.#usualDelayMs = this.#usualDelayMs;
    backlog.#window = this.#window;
    backlog.#resumedDelayMs = this.#resumedDelayMs;
    backlog.#lag = this.#lag && { ...this.#lag };
    backlog.add(next);
    return backlog;
  }

  add(arrival: Arrival): void {
    const { timeMs, appendedAtMs, intervalMs, dueAtMs = -Infinity } = arrival;
    this.#followLag(arrival);
    if (!this.isCatchingUp) this.#resumedDelayMs = Infinity;
    else if (isOverdue(this.#newest, appendedAtMs)) this.#resumeWith(arrival);
    const excessMs = delayOf(arrival) - this.#usualDelayMs - intervalMs;
    // Waiting for a series that ends is routine, and must cost no page.
    if (excessMs < CLOSE_MS || appendedAtMs - dueAtMs < JITTER_MS) this.#window = undefined;
    else if (excessMs > JITTER_MS && this.#isSlippingWith(arrival)) this.#lagBy(delayOf(arrival));
    else if (excessMs > JITTER_MS) this.#window ??= { startMs: appendedAtMs, timeMs };
    const driftMs = this.isCatchingUp ? 0 : (timeMs - this.#newest.timeMs) * DRIFT;
    this.#usualDelayMs = Math.min(delayOf(arrival), this.#usualDelayMs + driftMs);
    this.#newest = arrival;
    this.tick(appendedAtMs);
  }

  /** Ends a catch-up once the evaluations go on without gaining on the clock. */
  tick(nowMs: number): void {
    if (this.#window === undefined || isOverdue(this.#newest, nowMs)) return;
    const { timeMs, appendedAtMs, intervalMs } = this.#newest;
    const elapsedMs = nowMs - this.#window.startMs;
    // Evaluations that stand still have not shown their pace yet.
    const wantedMs = timeMs > this.#window.timeMs ? Math.max(intervalMs / 2, WINDOW_MS.min) : Infinity;
    if (elapsedMs < Math.min(wantedMs, WINDOW_MS.max)) return;
    // The speed is taken from one result to another, because the next burst may be just about to come.
    const isGaining = timeMs - this.#window.timeMs > (appendedAtMs - this.#window.startMs) * CATCH_UP_SPEED;
    this.#window = isGaining ? { startMs: appendedAtMs, timeMs } : undefined;
    if (!isGaining) this.#lagBy(delayOf(this.#newest));
  }

  /**
   * One pause says nothing about the speed of the evaluations that follow it. But if they are 100 s late after one pause
   * and 115 s after the next, they are too slow to catch up, and alerts must not wait for that.
   */
  #resumeWith(arrival: Arrival): void {
    const isGaining = delayOf(arrival) < this.#resumedDelayMs;
    this.#resumedDelayMs = delayOf(arrival);
    this.#window = isGaining ? { startMs: arrival.appendedAtMs, timeMs: arrival.timeMs } : undefined;
    if (!isGaining) this.#lagBy(delayOf(arrival));
  }

  /** Evaluations that fall behind little by little have not stood still, so they have no backlog to work through. */
  #isSlippingWith(arrival: Arrival): boolean {
    const isFirst = arrival === this.#newest;
    const slipMs = delayOf(arrival) - (isFirst ? this.#usualDelayMs : delayOf(this.#newest));
    return !this.isCatchingUp && slipMs >= 0 && slipMs <= arrival.intervalMs + SLIP_MS;
  }

  #lagBy(delayMs: number): void {
    if (this.#isKnown) this.#lag = { earlierMs: this.#lag?.earlierMs ?? this.#usualDelayMs, delayMs };
    this.#isKnown = true;
    this.#usualDelayMs = delayMs;
  }

  /** Goes back to the earlier delay once lagging evaluations gain on the clock, which makes that a catch-up. */
  #followLag(arrival: Arrival): void {
    const lag = this.#lag;
    if (lag === undefined) return;
    const elapsedMs = arrival.appendedAtMs - this.#newest.appendedAtMs;
    const delayMs = delayOf(arrival);
    const slackMs = arrival.intervalMs + JITTER_MS;
    lag.earlierMs += elapsedMs * DRIFT;
    lag.delayMs = Math.max(delayMs, lag.delayMs - elapsedMs * (CATCH_UP_SPEED - 1));
    if (lag.delayMs - delayMs > slackMs) this.#usualDelayMs = Math.min(this.#usualDelayMs, lag.earlierMs);
    else if (delayMs - lag.earlierMs > slackMs) return;
    this.#lag = undefined;
  }
}

function delayOf({ timeMs, appendedAtMs }: Arrival): number {
  return appendedAtMs - timeMs;
}
