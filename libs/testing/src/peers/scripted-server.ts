import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type ServerResponse,
} from 'node:http';
import { createSecureServer, type SecureServerOptions } from 'node:http2';
import { buffer } from 'node:stream/consumers';

import { Loopback } from '../launch/loopback.ts';

export interface ReceivedRequest {
  readonly method: string;
  readonly url: string;
  readonly httpVersion: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface ScriptedAnswer {
  readonly status: number;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
}

/** A server on loopback that records requests and answers as the test wishes. With TLS it also offers HTTP/2. */
export class ScriptedServer extends Loopback {
  readonly received: ReceivedRequest[] = [];
  answer: (request: ReceivedRequest) => ScriptedAnswer | Promise<ScriptedAnswer> = () => ({ status: 204 });
  readonly #scheme: string;

  constructor(tls?: SecureServerOptions) {
    super(tls === undefined ? createServer() : createSecureServer({ ...tls, allowHTTP1: true }));
    this.#scheme = tls === undefined ? 'http' : 'https';
    this.server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      this.#handle(request, response).catch(() => response.destroy());
    });
  }

  get url(): string {
    return `${this.#scheme}://127.0.0.1:${this.port}`;
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url = '', httpVersion, headers } = request;
    const received = { method, url, httpVersion, headers, body: await buffer(request) };
    this.received.push(received);
    const answer = await this.answer(received);
    response.writeHead(answer.status, answer.headers).end(answer.body);
  }
}
