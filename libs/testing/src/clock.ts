interface Timer {
  readonly run: () => void;
  readonly dueMs: number;
}

/** A clock that moves only when the test advances it. Pass `clock.now` where a `() => number` is expected. */
export class VirtualClock {
  #nowMs: number;
  readonly #timers = new Set<Timer>();

  /** @param startMs Unix ms; default 2026-01-01 */
  constructor(startMs = Date.UTC(2026, 0, 1)) {
    this.#nowMs = startMs;
  }

  readonly now = (): number => this.#nowMs;

  /** Runs a function after a delay, and returns a function that cancels it. */
  readonly schedule = (run: () => void, delayMs: number): (() => void) => {
    const timer = { run, dueMs: this.#nowMs + delayMs };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  };

  /** Moves time forward and runs the due timers in order, including those that they schedule. */
  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    for (let timer = this.#next(endMs); timer !== undefined; timer = this.#next(endMs)) {
      this.#timers.delete(timer);
      this.#nowMs = timer.dueMs;
      timer.run();
    }
    this.#nowMs = endMs;
  }

  get pending(): number {
    return this.#timers.size;
  }

  #next(endMs: number): Timer | undefined {
    let next: Timer | undefined;
    for (const timer of this.#timers) {
      if (timer.dueMs <= endMs && (next === undefined || timer.dueMs < next.dueMs)) next = timer;
    }
    return next;
  }
}
