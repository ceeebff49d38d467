import { createServer } from 'node:https';
import { text } from 'node:stream/consumers';

import { unsignedToken } from '../kafka/security.ts';
import type { KeyPair } from '../launch/certificates.ts';
import { Loopback } from '../launch/loopback.ts';

/** An OAuth 2 token endpoint over TLS. Its tokens are for the user `oauth`, and its errors echo the request. */
export class TokenServer extends Loopback {
  readonly requests: { readonly authorization: string; readonly form: string }[] = [];
  readonly issued: string[] = [];
  status: number | 'hang' = 200;
  lifetimeMs = 3_600_000;
  sendsExpiresIn = true;

  constructor({ cert, key }: KeyPair) {
    const server = createServer({ cert, key });
    super(server);
    server.on('request', (request, response) => {
      const answer = (form: string): void => {
        const received = { authorization: request.headers.authorization ?? '', form };
        this.requests.push(received);
        if (this.status === 'hang') return;
        response.writeHead(this.status).end(JSON.stringify(this.status === 200 ? this.#issue() : received));
      };
      text(request).then(answer, () => response.destroy());
    });
  }

  get url(): string {
    return `https://127.0.0.1:${this.port}/token`;
  }

  #issue(): object {
    const token = unsignedToken('oauth', this.lifetimeMs);
    this.issued.push(token);
    return { access_token: token, expires_in: this.sendsExpiresIn ? this.lifetimeMs / 1000 : undefined };
  }
}
