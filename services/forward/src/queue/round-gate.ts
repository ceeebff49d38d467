import { sleep } from '@tandem/runtime/time';

/** A rebalance that waits for a dead member or a broker must not hold up the partitions that stay. */
const MAX_PAUSE_MS = 6000;

/** Holds back a target's rounds during a rebalance, so that a partition's next owner has nothing to repeat. */
export class RoundGate {
  readonly #running = new Set<Promise<void>>();
  readonly #stopping: AbortSignal;
  #paused: Promise<void> | undefined;

  constructor(stopping: AbortSignal) {
    this.#stopping = stopping;
  }

  /** Runs a round with its commit. During a pause it waits instead, and the caller must try again. */
  async pass(round: () => Promise<void>): Promise<void> {
    if (this.#paused !== undefined) return this.#paused;
    const running = round();
    this.#running.add(running);
    await running.finally(() => this.#running.delete(running));
  }

  /** Starts no round until `over` aborts. Resolves when the current rounds have ended. */
  async pause(over: AbortSignal): Promise<void> {
    const paused = sleep(MAX_PAUSE_MS, AbortSignal.any([over, this.#stopping])).then(() => {
      if (this.#paused === paused) this.#paused = undefined;
    });
    this.#paused = paused;
    await Promise.allSettled(this.#running);
  }
}
