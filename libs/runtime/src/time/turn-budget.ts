import { setImmediate as nextTurn } from 'node:timers/promises';

const TURN_MS = 5;

/** Lets the process serve requests between the steps of tasks that all have work at the same moment. */
export class TurnBudget {
  readonly #now: () => number;
  #spentMs = 0;
  #pause: Promise<void> | undefined;

  /** @param now a monotonic clock, in ms */
  constructor(now = (): number => performance.now()) {
    this.#now = now;
  }

  /** Runs a step, at once unless earlier ones have used up this turn. Only its synchronous part counts. */
  async run<Result>(step: () => Result | Promise<Result>): Promise<Result> {
    while (this.#spentMs > TURN_MS) await (this.#pause ??= this.#giveWay());
    const startedMs = this.#now();
    const result = step();
    this.#spentMs += this.#now() - startedMs;
    return result;
  }

  async #giveWay(): Promise<void> {
    await nextTurn();
    this.#spentMs = 0;
    this.#pause = undefined;
  }
}
