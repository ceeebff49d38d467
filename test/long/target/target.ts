import { createServer, type Server } from 'node:http';
import { type AddressInfo } from 'node:net';

import { exposition, RESET_EVERY_MS } from './readings.ts';

/** A scrape target whose values are a function of time. It records when it was scraped. */
export class Target {
  readonly #server: Server;
  readonly #beganMs = Date.now();
  readonly #servedAtMs: number[] = [];

  constructor(series: number) {
    this.#server = createServer((_request, response) => {
      const atMs = Date.now();
      this.#servedAtMs.push(atMs);
      response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' });
      response.end(exposition(atMs - this.#beganMs, series));
    });
  }

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return this;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get servedAtMs(): readonly number[] {
    return this.#servedAtMs;
  }

  /** Converts a value of the clock gauge to Unix ms. */
  timeOf(clockSeconds: number): number {
    return this.#beganMs + Math.round(clockSeconds * 1000);
  }

  resetsWithin(fromMs: number, toMs: number): boolean {
    const resets = (atMs: number): number => Math.floor((atMs - this.#beganMs) / RESET_EVERY_MS);
    return resets(toMs) > resets(fromMs);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
