import { type IncomingHttpHeaders } from 'node:http';
import { type SecureContextOptions, type TLSSocket } from 'node:tls';

import { type HttpResponse } from '../http.ts';

/** TLS of a server. What it reads may change while the server runs. */
export interface ServerTls {
  /** Certificates, key and versions as they are now. @throws {TandemError} where they cannot be read */
  context(): SecureContextOptions;
  /** Changes when `context` would give something else; asked for each connection, so it must be cheap. */
  version(): number;
  /** Whether clients are asked for a certificate; fixed at the start. */
  readonly asksClients: boolean;
  /** Why a client whose handshake is done is turned away; `undefined`: it may stay. */
  refusal(socket: TLSSocket): string | undefined;
}

/** What is known of a request before it is answered. */
export interface RequestHead {
  readonly headers: IncomingHttpHeaders;
  /** Template of the route, whatever the method; `undefined`: no route has the path. */
  readonly route: string | undefined;
}

/** Whether a request may be answered: with the headers that its route is to see, or not, and what is answered instead. */
export type Admission =
  | { readonly outcome: 'admitted'; readonly headers: IncomingHttpHeaders }
  | { readonly outcome: 'refused'; readonly response: HttpResponse };

/** Who may ask a server, and how. */
export interface ServerSecurity {
  readonly tls: ServerTls | undefined;
  /** Asked for each request, before its body is read. */
  admit(request: RequestHead): Admission | Promise<Admission>;
  /** Headers of every answer; those of the answer itself win. Names in lower case. */
  headers(): Readonly<Record<string, string>>;
}
