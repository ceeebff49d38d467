import type { IncomingHttpHeaders } from 'node:http';

/** String bodies are sent as UTF-8. The server sets `content-length`. */
export interface HttpResponse {
  readonly status: number;
  /** Header names are lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /**
   * Writes the body piece by piece, in place of `body`. `send` resolves once the client has room for more. The signal
   * aborts when the client disconnects or is no longer admitted, or the server stops. The response ends when the
   * promise settles.
   */
  readonly stream?: (send: (text: string) => Promise<void>, signal: AbortSignal) => Promise<void>;
}

/** The result of reading a body. A rejection includes the response to send and the reason to count. */
export type BodyOutcome =
  | { readonly outcome: 'read'; readonly bytes: Buffer }
  | { readonly outcome: 'refused'; readonly reason: BodyRefusal; readonly response: HttpResponse };

/**
 * The reason a body was not read. `too-large` yields a 413. `overloaded` means too many bytes are in flight and yields
 * a 503 with Retry-After. `aborted` means the client disconnected or was too slow.
 */
export type BodyRefusal = 'too-large' | 'overloaded' | 'aborted';

/** A request as a handler sees it. */
export interface HttpRequest {
  /** `HEAD` requests go to the `GET` handler, and the response body is omitted. */
  readonly method: string;
  /** The path without the query string. */
  readonly path: string;
  /** The decoded values of the route's `:name` segments. */
  readonly params: Readonly<Record<string, string>>;
  /** The query, parsed on first access. */
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  /** The user that the server has authenticated, if any. */
  readonly user?: string | undefined;
  /** The tenant to which the server confines that user, if any. */
  readonly tenant?: string | undefined;
  readonly remoteAddress: string;
  /** Aborts when the client disconnects early or the server's stop deadline passes. */
  readonly signal: AbortSignal;
  /**
   * Reads the body once. Its bytes count as in flight until the request is answered. An oversized `content-length` is
   * rejected before reading, and a chunked body as soon as it exceeds a limit.
   */
  readBody(): Promise<BodyOutcome>;
}

/** Handles a request. A thrown error is logged and becomes a 500, or a 503 if it is retryable. */
export type Handler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

export interface Route {
  /** `*` matches every method, including `HEAD` and `OPTIONS`. */
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE' | '*';
  /**
   * The path template, which also labels the route in metrics. In `/api/v1/clusters/:cluster`, `:cluster` matches one
   * segment. `/api/v2/*` matches any otherwise unmatched path with that prefix, and the longest prefix wins.
   */
  readonly path: string;
  /** Further templates of this route. Metrics and access control see them under `path`. */
  readonly aliases?: readonly string[];
  /** Returns the headers that access control and the handler see in place of those that were sent. */
  readonly headersOf?: (head: Pick<HttpRequest, 'path' | 'params' | 'headers'>) => IncomingHttpHeaders;
  readonly handler: Handler;
  /** Overrides the server's body size limit. */
  readonly maxBodyBytes?: number;
  /** Marks a route that takes remote write, so that access control treats all such paths alike. */
  readonly takesSamples?: boolean;
}

/** Returns `undefined` when ready, and otherwise a short reason. */
export type ReadinessCheck = () => string | undefined | Promise<string | undefined>;

export function asksForGzip(headers: IncomingHttpHeaders): boolean {
  const accepted = headers['accept-encoding'];
  return typeof accepted === 'string' && /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/u.test(accepted);
}
