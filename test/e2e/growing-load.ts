import { compress, encode } from '@tandem/remote-write';
import { delay } from '@tandem/testing';

import { type Sample } from './samples.ts';
import { post } from './write-request.ts';

/** One replica, or a sender of no pair, of a cluster. */
export interface SteadySenderOptions {
  readonly url: string;
  readonly cluster: string;
  readonly replica: string;
  readonly intervalMs: number;
  /** How many series it sends, `steady`, `steady1` …; default 1. */
  readonly series?: number;
}

/** Sends a sample at a time, in order, the same request again until it is taken; every sample has a time of its own. */
export class SteadySender {
  readonly sent: Sample[] = [];
  readonly #options: SteadySenderOptions;
  readonly #bodies: Uint8Array[] = [];
  #isStopped = false;
  #isAbandoned = false;
  #running: Promise<void> = Promise.resolve();
  refusals = 0;

  constructor(options: SteadySenderOptions) {
    this.#options = options;
  }

  /** Begins to send, or to send again. */
  start(): this {
    this.#isStopped = false;
    this.#running = this.#run();
    return this;
  }

  /** Sends nothing new; resolves when everything was taken. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Gives up what was not taken yet. */
  abandon(): void {
    this.#isStopped = true;
    this.#isAbandoned = true;
  }

  /** Sends everything that was taken so far once more, as if the answers had been lost. */
  async repeat(): Promise<void> {
    for (const body of [...this.#bodies]) await this.#deliver(body);
  }

  async #run(): Promise<void> {
    const { intervalMs } = this.#options;
    while (!this.#isStopped) {
      const timestampMs = Math.max(Date.now(), (this.sent.at(-1)?.timestampMs ?? 0) + 1);
      const body = this.#bodyAt(timestampMs);
      this.sent.push({ timestampMs, value: 0 });
      await this.#deliver(body);
      this.#bodies.push(body);
      await delay(intervalMs);
    }
  }

  #bodyAt(timestampMs: number): Uint8Array {
    const { cluster, replica, series = 1 } = this.#options;
    const samples = [{ timestampMs, value: 0 }];
    const all = Array.from({ length: series }, (_, index) => {
      const labels = Object.entries({ __name__: `steady${index || ''}`, __replica__: replica, cluster });
      return { labels: labels.map(([name, value]) => ({ name, value })), samples };
    });
    return compress(encode('v1', all));
  }

  async #deliver(body: Uint8Array): Promise<void> {
    for (let backoffMs = 50; !this.#isAbandoned; backoffMs = Math.min(2 * backoffMs, 800)) {
      const status = await post(this.#options.url, body).then(
        (answer) => answer.status,
        () => 0,
      );
      if (status === 204) return;
      if (status !== 0 && status < 500) throw new Error(`refused for good: ${status}`);
      this.refusals++;
      await delay(backoffMs);
    }
  }
}
