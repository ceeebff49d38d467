import { compress, encode } from '@tandem/remote-write';
import { delay } from '@tandem/testing';

import type { Sample } from '../data/samples.ts';
import { post } from './write-request.ts';

interface SteadySenderOptions {
  readonly url: string;
  readonly cluster: string;
  readonly replica: string;
  readonly intervalMs: number;
  /** The number of series, named `steady`, `steady1` and so on. The default is 1. */
  readonly series?: number;
  /** More labels for every series. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Sends one sample for each interval. Like Prometheus, it retries until a request is accepted, and then catches up. */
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

  start(): this {
    this.#isStopped = false;
    this.#running = this.#run();
    return this;
  }

  /** Stops sending and waits until everything sent is accepted. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Stops without retrying the request in flight. */
  abandon(): void {
    this.#isStopped = true;
    this.#isAbandoned = true;
  }

  /** Resends all accepted requests, as if their responses had been lost. */
  async repeat(): Promise<void> {
    for (const body of [...this.#bodies]) await this.#deliver(body);
  }

  async #run(): Promise<void> {
    const { intervalMs } = this.#options;
    const firstMs = Math.max(Date.now(), (this.sent.at(-1)?.timestampMs ?? 0) + 1);
    for (let timestampMs = firstMs; !this.#isStopped; timestampMs += intervalMs) {
      const body = this.#bodyAt(timestampMs);
      this.sent.push({ timestampMs, value: 0 });
      await this.#deliver(body);
      this.#bodies.push(body);
      await delay(Math.max(0, timestampMs + intervalMs - Date.now()));
    }
  }

  #bodyAt(timestampMs: number): Uint8Array {
    const { cluster, replica, series = 1, labels: more } = this.#options;
    const samples = [{ timestampMs, value: 0 }];
    const all = Array.from({ length: series }, (_, index) => {
      const labels = Object.entries({ __name__: `steady${index || ''}`, __replica__: replica, cluster, ...more });
      return { labels: labels.map(([name, value]) => ({ name, value })), samples };
    });
    return compress(encode('v1', all));
  }

  async #deliver(body: Uint8Array): Promise<void> {
    for (let backoffMs = 50; !this.#isAbandoned; backoffMs = Math.min(2 * backoffMs, 800)) {
      const status = await post(this.#options.url, body, this.#options.headers).then(
        (answer) => answer.status,
        () => 0,
      );
      if (status === 204) return;
      if (status !== 0 && status < 500) throw new Error(`permanently rejected: ${status}`);
      this.refusals++;
      await delay(backoffMs);
    }
  }
}
