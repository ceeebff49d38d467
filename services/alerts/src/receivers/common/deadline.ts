/** A signal that aborts after a timeout or together with its parent, and remembers which came first. */
export class Deadline {
  readonly #controller = new AbortController();
  readonly #parent: AbortSignal;
  readonly #timer: NodeJS.Timeout | undefined;
  readonly #abort = (): void => this.#controller.abort();
  #expired = false;

  /** A timeout of 0 disables the timer. */
  constructor(timeoutMs: number, parent: AbortSignal) {
    this.#parent = parent;
    if (timeoutMs > 0) this.#timer = setTimeout(() => this.#expire(), timeoutMs);
    parent.addEventListener('abort', this.#abort);
    if (parent.aborted) this.#abort();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** True if the timeout came first. */
  get expired(): boolean {
    return this.#expired;
  }

  /** Cancels the timer and detaches from the parent signal. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#parent.removeEventListener('abort', this.#abort);
  }

  #expire(): void {
    this.#expired = !this.signal.aborted;
    this.#abort();
  }
}
