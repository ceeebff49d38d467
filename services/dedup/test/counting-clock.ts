import { type Clock, SYSTEM_CLOCK } from '@tandem/runtime/lifecycle';

const MS_PER_READING = 0.02;
const TURNS_PER_MS = 4;
/** Longer waits are back-offs and renewals, which do not shape transactions; they take real time. */
const LONGEST_COUNTED_MS = 5;

/**
 * A clock that counts its readings and the turns of the event loop. Dedup ends a transaction by its clock, so with the
 * real one the speed of the machine would decide where commits fall, and a seed would not repeat a run.
 */
export class CountingClock implements Clock {
  #nowMs = 0;

  now(): number {
    return (this.#nowMs += MS_PER_READING);
  }

  schedule(run: () => void, delayMs: number): () => void {
    const dueMs = this.#nowMs + delayMs;
    const fire = (): void => {
      this.#nowMs = Math.max(this.#nowMs, dueMs);
      run();
    };
    if (delayMs > LONGEST_COUNTED_MS) return SYSTEM_CLOCK.schedule(fire, delayMs);
    let turns = delayMs * TURNS_PER_MS;
    let pending = setImmediate(function turn() {
      if (--turns > 0) pending = setImmediate(turn);
      else fire();
    });
    return () => clearImmediate(pending);
  }
}
