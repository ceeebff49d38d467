import { Wakeup } from '../queue/wakeup.ts';
import { CALM_MS } from './patience.ts';

/** The main lane stops reading for at most this long. */
const MAX_MEETING_MS = 1000;

/**
 * Makes the main lane wait for a lane that is one round behind. A tenant that writes without a pause has new records by
 * the end of each round, so its lane would never catch up otherwise.
 */
export class Meeting {
  readonly #over = new Wakeup();
  #lastAtMs: number | undefined;
  #ongoing: Promise<void> | undefined;

  /** What the main lane has to wait for before it reads on, if anything. */
  get ongoing(): Promise<void> | undefined {
    return this.#ongoing;
  }

  /** Begins one, unless there has been another lately. */
  call(nowMs: number): void {
    if (this.#lastAtMs !== undefined && nowMs - this.#lastAtMs < CALM_MS) return;
    this.#lastAtMs = nowMs;
    this.#ongoing = this.#over.sleep(MAX_MEETING_MS).finally(() => (this.#ongoing = undefined));
  }

  end(): void {
    this.#over.wake();
  }
}
