import { createServer, type IncomingHttpHeaders, type IncomingMessage, request, type RequestListener } from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import { connect, type Socket } from 'node:net';

import { Loopback } from '../launch/loopback.ts';

export interface ProxyRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
}

/** A forward proxy on loopback that relays requests and opens tunnels. */
export class HttpProxy extends Loopback {
  readonly asked: ProxyRequest[] = [];

  private constructor(tls: ServerOptions | undefined) {
    super(tls === undefined ? createServer() : createTlsServer(tls));
    const listener: RequestListener = (incoming, response) => {
      const { method, url, headers } = incoming;
      this.asked.push({ method, url, headers });
      const outgoing = request(url ?? '', { method, headers }, (answer) => {
        response.writeHead(answer.statusCode ?? 502, answer.headers);
        answer.pipe(response);
      });
      outgoing.on('error', () => response.writeHead(502).end());
      incoming.pipe(outgoing);
    };
    this.server.on('request', listener);
    this.server.on('connect', ({ method, url = '', headers }: IncomingMessage, socket: Socket) => {
      this.asked.push({ method, url, headers });
      const [host, port] = url.split(':');
      const target = connect(Number(port), host, () => {
        socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
        target.pipe(socket).pipe(target);
      });
      this.track(target);
      target.on('error', () => socket.destroy());
      socket.on('error', () => target.destroy());
    });
  }

  /** Serves plain HTTP unless `tls` is given. */
  static listen(tls?: ServerOptions): Promise<HttpProxy> {
    return new HttpProxy(tls).start();
  }

  /** `127.0.0.1:port`. */
  get address(): string {
    return `127.0.0.1:${this.port}`;
  }
}
