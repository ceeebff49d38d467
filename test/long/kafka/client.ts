import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';

import type { Generation } from './secrets.ts';

const TIMEOUT_MS = 30_000;

interface Answer {
  readonly status: number;
  readonly text: string;
}

/** How senders and operators reach Tandem's ports. It knows one generation's authority and token at a time. */
export class Client {
  #agent = new Agent();
  #token = '';

  constructor(generation: Generation) {
    this.use(generation);
  }

  use({ certificates, passwords }: Generation): void {
    this.close();
    this.#agent = new Agent({ keepAlive: true, ca: certificates.ca });
    this.#token = passwords.sender;
  }

  /** Posts the body if there is one. The status is 0 without an answer. */
  async ask(url: string, body?: Uint8Array | string, headers: OutgoingHttpHeaders = {}): Promise<Answer> {
    const asking = request(url, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { authorization: `Bearer ${this.#token}`, ...headers },
      agent: this.#agent,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    try {
      const [response] = (await once(asking.on('error', () => undefined).end(body), 'response')) as [IncomingMessage];
      return { status: response.statusCode ?? 0, text: await text(response) };
    } catch (error) {
      return { status: 0, text: String(error) };
    }
  }

  close(): void {
    this.#agent.destroy();
  }
}
