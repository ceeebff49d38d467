import { setImmediate as nextTurn } from 'node:timers/promises';

import { type Clock, SYSTEM_CLOCK } from './clock.ts';

/** A write takes several turns of the event loop, and a turn costs next to nothing, so they are short. */
const MIN_TURN_MS = 1;
const MAX_TURN_MS = 16;

/**
 * Long tasks queue for the event loop. The first runs until it waits for something else or has used up the turn, so a
 * task with many short steps gets as much time as one with a few long ones.
 */
class TurnBudget {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #waiting: (() => void)[] = [];
  #leftMs = MIN_TURN_MS;
  #isServing = false;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  async run<Result>(step: () => Result | Promise<Result>): Promise<Result> {
    if (this.#leftMs < 0) await new Promise<void>((resume) => this.#waiting.push(resume));
    const startedMs = this.#clock.now();
    const result = step();
    this.#leftMs -= this.#clock.now() - startedMs;
    if (this.#leftMs < 0 && !this.#isServing) void this.#serve();
    return result;
  }

  async #serve(): Promise<void> {
    this.#isServing = true;
    do {
      const pausedMs = this.#clock.now();
      // Node.js runs all that follows from one immediate before the next, although they belong to the same turn.
      const [first, ...others] = [nextTurn(), ...this.#waiting.slice(1).map(() => nextTurn())];
      await first;
      // The tasks get a share of what the other work took, so that a flood of requests does not starve them.
      this.#leftMs = Math.min(MAX_TURN_MS, Math.max(MIN_TURN_MS, (this.#clock.now() - pausedMs) / 4));
      this.#waiting.shift()?.();
      for (const other of others) {
        await other;
        if (this.#leftMs >= 0) this.#waiting.shift()?.();
      }
    } while (this.#waiting.length > 0 || this.#leftMs < 0);
    this.#isServing = false;
  }
}

const budgets = new WeakMap<Pick<Clock, 'now'>, TurnBudget>();

/**
 * Runs one step of a long task, after giving way to requests if such steps have used up this turn of the event loop.
 * All tasks on a clock share one budget, because a budget for each partition or service would multiply the wait.
 * Only the synchronous part of a step counts.
 *
 * @param clock monotonic
 */
export function inTurn<Result>(
  step: () => Result | Promise<Result>,
  clock: Pick<Clock, 'now'> = SYSTEM_CLOCK,
): Promise<Result> {
  let budget = budgets.get(clock);
  if (budget === undefined) budgets.set(clock, (budget = new TurnBudget(clock)));
  return budget.run(step);
}
