import type { IncomingMessage, ServerResponse } from 'node:http';

import { protocolOf } from '@tandem/remote-write';
import type { Random } from '@tandem/testing';

import { assertSnappy } from '../data/decode-body.ts';
import { sampleKey, samplesOf, type TracedSample } from '../data/traced-samples.ts';
import { LoopbackServer, readBody } from './loopback-server.ts';

/** A request that the target accepted, whether or not the sender got the response. */
export interface Delivery {
  readonly samples: readonly TracedSample[];
}

/** A remote-write target that records requests in order of arrival and sometimes fails. */
export class FlakyReceiver extends LoopbackServer {
  readonly #fails: () => boolean;
  readonly #deliveries: Delivery[] = [];
  readonly #keys = new Set<string>();
  readonly #problems: string[] = [];

  /** @param failureRate this share of requests gets a 503, and the same share is accepted without a response */
  constructor(random: Random, failureRate = 1 / 15) {
    super();
    this.#fails = () => random.chance(failureRate);
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const status = await this.#take(request);
    if (status === 0) request.socket.destroy();
    else response.writeHead(status).end();
  }

  get deliveries(): readonly Delivery[] {
    return this.#deliveries;
  }

  /** Errors of malformed requests. */
  get problems(): readonly string[] {
    return this.#problems;
  }

  has(sample: TracedSample): boolean {
    return this.#keys.has(sampleKey(sample));
  }

  /** Returns the response status, or 0 to drop the connection. */
  async #take(request: IncomingMessage): Promise<number> {
    const received = await readBody(request);
    if (this.#fails()) return 503;
    const protocol = protocolOf(request.headers['content-type']);
    if (!protocol.ok) return this.#problem(protocol.problem.message);
    try {
      assertSnappy(received);
      const samples = samplesOf(protocol.protocol, received);
      this.#deliveries.push({ samples });
      for (const sample of samples) this.#keys.add(sampleKey(sample));
    } catch (error) {
      return this.#problem(String(error));
    }
    return this.#fails() ? 0 : 204;
  }

  #problem(problem: string): number {
    this.#problems.push(problem);
    return 400;
  }
}
