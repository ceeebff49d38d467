import { once } from 'node:events';
import {
  createServer,
  type IncomingHttpHeaders,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';

export interface Received {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** `hang` never responds, and `reset` closes the connection. */
export type Reply =
  | 'hang'
  | 'reset'
  | { readonly status: number; readonly headers?: Readonly<Record<string, string>>; readonly body?: string };

/** A remote-write target on loopback with a configurable reply. */
export class Target {
  readonly received: Received[] = [];
  reply: Reply | ((request: Received) => Reply) = { status: 204 };
  /** The responses that were not given because of `hang`. */
  readonly hanging: ServerResponse[] = [];
  connections = 0;
  readonly #server: Server;
  readonly #scheme: string;
  #port = 0;

  private constructor(tls: ServerOptions | undefined) {
    const listener: RequestListener = (request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        const { method, url, headers } = request;
        const received = { method, url, headers, body: Buffer.concat(chunks) };
        this.received.push(received);
        const reply = typeof this.reply === 'function' ? this.reply(received) : this.reply;
        if (reply === 'reset') response.destroy();
        else if (reply === 'hang') this.hanging.push(response);
        else response.writeHead(reply.status, reply.headers).end(reply.body);
      });
    };
    this.#scheme = tls === undefined ? 'http' : 'https';
    this.#server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener);
    this.#server.on('connection', () => this.connections++);
  }

  static async listen(tls?: ServerOptions): Promise<Target> {
    const target = new Target(tls);
    target.#server.listen(0, '127.0.0.1');
    await once(target.#server, 'listening');
    target.#port = (target.#server.address() as AddressInfo).port;
    return target;
  }

  get url(): string {
    return `${this.#scheme}://127.0.0.1:${this.#port}/api/v1/write?tenant=x`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    if (!this.#server.listening) return;
    this.#server.close();
    await once(this.#server, 'close');
  }
}
