import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type AddressInfo } from 'node:net';

import { protocolOf } from '@tandem/remote-write';
import { type Random } from '@tandem/testing';

import { placeOf, samplesOf, type Sample } from '../samples.ts';

/** This share of requests gets a 503, and the same share is accepted without a response. */
const TROUBLE_RATE = 1 / 80;

/** A request that the target accepted, whether or not the sender got the response. */
export interface Delivery {
  readonly samples: readonly Sample[];
  /** The arrival time on the monotonic clock. */
  readonly atMs?: number;
}

/** A remote-write target that records requests in order of arrival and sometimes fails. */
export class Receiver {
  readonly #server: Server;
  readonly #random: Random;
  readonly #deliveries: Delivery[] = [];
  readonly #places = new Set<string>();
  readonly #problems: string[] = [];

  constructor(random: Random) {
    this.#random = random;
    this.#server = createServer((request, response) => {
      this.#take(request).then(
        (status) => {
          if (status === 0) request.socket.destroy();
          else response.writeHead(status).end();
        },
        () => request.socket.destroy(),
      );
    });
  }

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return this;
  }

  get writeUrl(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/api/v1/write`;
  }

  get deliveries(): readonly Delivery[] {
    return this.#deliveries;
  }

  /** Errors of malformed requests. */
  get problems(): readonly string[] {
    return this.#problems;
  }

  has(sample: Sample): boolean {
    return this.#places.has(placeOf(sample));
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** Returns the response status, or 0 to drop the connection. */
  async #take(request: IncomingMessage): Promise<number> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    if (this.#random.chance(TROUBLE_RATE)) return 503;
    const protocol = protocolOf(request.headers['content-type']);
    if (!protocol.ok) return this.#problem(protocol.problem.message);
    try {
      const samples = samplesOf(protocol.protocol, Buffer.concat(chunks));
      this.#deliveries.push({ samples, atMs: performance.now() });
      for (const sample of samples) this.#places.add(placeOf(sample));
    } catch (error) {
      return this.#problem(String(error));
    }
    return this.#random.chance(TROUBLE_RATE) ? 0 : 204;
  }

  #problem(problem: string): number {
    this.#problems.push(problem);
    return 400;
  }
}
