import { type Clock, sleep } from '@tandem/runtime/time';

/** Each save writes a whole file, so changes that nobody waits for are gathered for this long after one. */
const REST_MS = 1000;

interface SaverOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Writes the present state, and returns whether that succeeded. Never rejects. */
  readonly write: () => Promise<boolean>;
}

/** Keeps one file of the local copy up to date, with one write at a time. It retries a write that fails. */
export class Saver {
  readonly #options: SaverOptions;
  #isChanged = false;
  #isRunning = false;
  #isFailing = false;
  #last = Promise.resolve();

  constructor(options: SaverOptions) {
    this.#options = options;
  }

  /** Whether the last write has failed. */
  get isFailing(): boolean {
    return this.#isFailing;
  }

  changed(): void {
    this.#isChanged = true;
    if (!this.#isRunning) void this.#run();
  }

  /** Writes the changes so far without a rest. */
  saved(): Promise<void> {
    this.#last = this.#last.then(async () => {
      if (!this.#isChanged) return;
      this.#isChanged = false;
      this.#isFailing = !(await this.#options.write());
      if (this.#isFailing) this.changed();
    });
    return this.#last;
  }

  async #run(): Promise<void> {
    const { clock, signal } = this.#options;
    this.#isRunning = true;
    do await this.saved();
    while ((await sleep(REST_MS, signal, clock)) && this.#isChanged);
    this.#isRunning = false;
  }
}
