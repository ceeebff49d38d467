import { CANCELLED } from './abort.ts';
import { SYSTEM_CLOCK } from './clock.ts';

/**
 * A signal that aborts after a timeout or together with its parent, and remembers which came first.
 *
 * Unlike `AbortSignal.any([parent, AbortSignal.timeout(ms)])`, it can be cleared, and follows a test's clock.
 */
export class Deadline {
  readonly #controller = new AbortController();
  readonly #parent: AbortSignal | undefined;
  readonly #cancelTimer: (() => void) | undefined;
  readonly #abort = (): void => this.#controller.abort();
  #expired = false;

  /** Without a timeout, only the parent aborts the signal. */
  constructor(timeoutMs: number | undefined, parent?: AbortSignal, clock = SYSTEM_CLOCK) {
    this.#parent = parent;
    if (timeoutMs !== undefined) this.#cancelTimer = clock.schedule(() => this.#expire(), timeoutMs);
    parent?.addEventListener('abort', this.#abort);
    if (parent?.aborted === true) this.#abort();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** True if the timeout came first. */
  get expired(): boolean {
    return this.#expired;
  }

  /** Cancels the timer and detaches from the parent. The signal stays as it is. */
  clear(): void {
    this.#cancelTimer?.();
    this.#parent?.removeEventListener('abort', this.#abort);
  }

  /** Like `clear`, but also aborts the signal, which ends whatever still waits on it. */
  cancel(): void {
    this.clear();
    this.#controller.abort(CANCELLED);
  }

  #expire(): void {
    this.#expired = !this.signal.aborted;
    this.#abort();
  }
}
