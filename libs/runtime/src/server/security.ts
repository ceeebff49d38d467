import type { IncomingHttpHeaders } from 'node:http';
import type { SecureContextOptions, TLSSocket } from 'node:tls';

import type { SecretFiles } from '../secret-files/index.ts';
import type { HttpResponse } from './http.ts';

/** A server's TLS settings, which may change while it runs. */
export interface ServerTls {
  /** Returns the current certificates, key and protocol versions. @throws {TandemError} if they cannot be read */
  context(): SecureContextOptions;
  /** Changes whenever `context` does. It is called for every connection, so it must be cheap. */
  version(): number;
  /** Whether client certificates are requested. This is fixed at startup. */
  readonly requestsClientCert: boolean;
  /** Whether every client needs a certificate of a configured authority at present. */
  verifiesEveryClient?(): boolean;
  /** Returns the reason to reject a client after the handshake, or `undefined` to accept it. */
  refusal(socket: TLSSocket): string | undefined;
}

export interface RequestHead {
  readonly method: string;
  /** The path without the query string. */
  readonly path: string;
  /** What follows the question mark. */
  readonly queryText?: string;
  readonly headers: IncomingHttpHeaders;
  /** The matching route's template regardless of method, or `undefined` if no route has the path. */
  readonly route: string | undefined;
  /** Whether the matching route takes remote write. */
  readonly takesSamples?: boolean;
  /** Whether the request arrived at the server's `sendersAddress`. */
  readonly isAtSendersAddress?: boolean;
  readonly remoteAddress?: string | undefined;
}

/** An admitted request carries the headers, user and tenant that its handler sees. A rejected one carries the response. */
export type Admission =
  | {
      readonly outcome: 'admitted';
      readonly headers: IncomingHttpHeaders;
      readonly user?: string | undefined;
      readonly tenant?: string | undefined;
    }
  | { readonly outcome: 'refused'; readonly response: HttpResponse };

/** A server's TLS and access control. */
export interface ServerSecurity {
  readonly tls: ServerTls | undefined;
  /** Whether there are users at present. */
  readonly asksForPassword?: boolean;
  /** Called for each request before its body is read, and again before each piece of a streamed response. */
  admit(request: RequestHead): Admission | Promise<Admission>;
  /** Returns lower-case headers for every response. A response's own headers take precedence. */
  headers(): Readonly<Record<string, string>>;
  /** Lists the files with its users, tokens and certificates. */
  secretFiles?(): readonly SecretFiles[];
}
