import { unlessAborted } from '@tandem/runtime/time';

interface Turn<Result> {
  readonly result: Promise<Result>;
  /** Aborts when nobody waits any more. */
  readonly abandoned: AbortController;
  waiting: number;
}

/**
 * Runs one piece of work at a time, so that the first are done in time even if the last are not. Callers with the same
 * key share a turn that has not begun. One that has begun could give them older samples than they already have.
 */
export class SharedTurns<Result> {
  readonly #queued = new Map<string, Turn<Result>>();
  #last: Promise<unknown> = Promise.resolve();

  /** @throws {Error} what the work throws, or if the signal aborts first */
  async take(key: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const queued = this.#queued.get(key);
    const turn = queued === undefined || queued.abandoned.signal.aborted ? this.#enqueue(key, work) : queued;
    turn.waiting++;
    try {
      return await unlessAborted(turn.result, signal);
    } finally {
      if (--turn.waiting === 0) turn.abandoned.abort();
    }
  }

  #enqueue(key: string, work: (signal: AbortSignal) => Promise<Result>): Turn<Result> {
    const abandoned = new AbortController();
    const result = this.#last.then(() => {
      if (this.#queued.get(key) === turn) this.#queued.delete(key);
      abandoned.signal.throwIfAborted();
      return work(abandoned.signal);
    });
    const turn: Turn<Result> = { result, abandoned, waiting: 0 };
    this.#queued.set(key, turn);
    // The queue must not keep the last result alive.
    this.#last = Promise.allSettled([result]).then(() => undefined);
    return turn;
  }
}
