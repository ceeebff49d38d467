import { Backoff } from '@tandem/runtime/time';

/** Each pause is between half and one and a half times as long. Amazon MSK asks for at least a second. */
const BACKOFF = { firstMs: 250, maxMs: 2000 };

/**
 * Paces the new connections to one broker. A client needs dozens, and their users all retry by themselves, which would
 * keep a broker that limits logins over its limit. After a failure no attempt is made for a while, and then they go one
 * at a time until nobody waits.
 */
export class ConnectBackoff {
  readonly #backoff = new Backoff(BACKOFF);
  readonly #random: () => number;
  #failure: { readonly error: unknown; readonly pausedUntil: number } | undefined;
  #line: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(random: () => number = Math.random) {
    this.#random = random;
  }

  /** During a pause it rejects at once, with the error that began the pause. */
  open<T>(connect: () => Promise<T>): Promise<T> {
    if (this.#failure === undefined && this.#waiting === 0) return this.#attempt(connect);
    this.#waiting += 1;
    const turn = this.#line.then(() => this.#attempt(connect)).finally(() => (this.#waiting -= 1));
    this.#line = turn.catch(() => undefined);
    return turn;
  }

  #isPaused(): boolean {
    return performance.now() < (this.#failure?.pausedUntil ?? -Infinity);
  }

  /** Attempts that were under way when a pause began neither end it nor prolong it. */
  async #attempt<T>(connect: () => Promise<T>): Promise<T> {
    if (this.#isPaused()) throw this.#failure?.error;
    try {
      const connection = await connect();
      if (!this.#isPaused()) this.#reset();
      return connection;
    } catch (error) {
      if (isClosedPort(error)) this.#reset();
      else if (!this.#isPaused())
        this.#failure = { error, pausedUntil: performance.now() + this.#backoff.next() * (0.5 + this.#random()) };
      throw error;
    }
  }

  #reset(): void {
    this.#failure = undefined;
    this.#backoff.reset();
  }
}

/** Such an attempt costs the broker nothing, and a broker that restarts is to be found soon. */
function isClosedPort(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED';
}
