import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { promisify } from 'node:util';
import { constants, gzip } from 'node:zlib';

import { TandemError } from '../errors/tandem-error.ts';
import type { Logger } from '../telemetry/logger.ts';
import type { Instruments } from '../telemetry/metrics.ts';
import { type ByteBudget, Exchange, type IncomingExchange } from './exchange.ts';
import { asksForGzip, type HttpResponse, type Route } from './http.ts';
import type { SERVER_METRICS } from './metrics.ts';
import { isOtlp, isRefusedAlertPost, isRemoteWrite, MAX_LOGGED_PATH } from './misdirected-writes.ts';
import { otlpRefusal } from './otlp-refusal.ts';
import { type Match, matchOf, type Router } from './router.ts';
import type { Admission, ServerSecurity } from './security.ts';
import { ResponseStreams, whileAdmitted } from './streams.ts';

interface DispatcherOptions {
  readonly router: Router;
  /** Answers remote writes to paths that take none. */
  readonly misdirected: Route | undefined;
  readonly budget: ByteBudget;
  readonly metrics: Instruments<typeof SERVER_METRICS>;
  readonly logger: Logger;
  readonly maxBodyBytes: number;
  /** While the server is stopping, each connection closes after its current response. */
  readonly isStopping: () => boolean;
  readonly security: ServerSecurity | undefined;
}

/** The metric label for unknown routes and methods. */
const OTHER = 'other';
const METHODS = new Set(['GET', 'HEAD', 'POST', 'PUT', 'DELETE']);
const NOT_FOUND: HttpResponse = { status: 404, body: 'not found\n' };
const FAILED: HttpResponse = { status: 500, body: 'internal error\n' };
const RETRY: HttpResponse = {
  status: 503,
  headers: { 'retry-after': '5' },
  body: 'unavailable, retry later\n',
};
const STATUS_CLASSES = ['1xx', '2xx', '3xx', '4xx', '5xx'];

/** Routes each request, runs its handler and sends the response. */
export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly streams: ResponseStreams;
  #inFlight = 0;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.streams = new ResponseStreams(options.logger);
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** Answers a request. Never rejects. */
  async answer(
    incoming: IncomingMessage,
    outgoing: ServerResponse,
    expectsContinue: boolean,
    isAtSendersAddress: boolean,
  ): Promise<void> {
    const startMs = performance.now();
    const [path, queryText] = splitUrl(incoming.url ?? '/');
    const match = this.#find(incoming, path);
    this.#inFlight++;
    try {
      const request = { incoming, outgoing, path, queryText, expectsContinue, isAtSendersAddress };
      const result = await this.#respondTo(match, request);
      const isTextForOtlp = isOtlp(incoming.method ?? '', path) && isPlainRefusal(result);
      const response = this.#withHeaders(isTextForOtlp ? otlpRefusal(result, incoming.headers) : result);
      if (isRefusedAlertPost(incoming, path, response.status)) this.#reportAlerts(incoming, path, response.status);
      const aborted = outgoing.destroyed;
      // A stream counts as answered once it has begun, because it may last for days.
      if (response.stream !== undefined && incoming.method !== 'HEAD') this.streams.begin(outgoing, response);
      else await respond(incoming, outgoing, response, this.#options.isStopping());
      this.#count(
        templateOf(match) ?? OTHER,
        incoming.method ?? '',
        aborted ? 'aborted' : statusClass(response.status),
        startMs,
      );
    } catch (error) {
      // No response can be sent any more, for example because Node rejected its headers.
      this.#options.logger.error({ path, error }, 'cannot send the response');
      outgoing.destroy();
    } finally {
      this.#inFlight--;
    }
  }

  #find({ method = 'GET', headers }: IncomingMessage, path: string): Match {
    const { router, misdirected } = this.#options;
    const match = router.find(method, path);
    if (misdirected === undefined || (match.outcome === 'found' && match.route.takesSamples)) return match;
    return isRemoteWrite(method, headers) || isOtlp(method, path) ? matchOf(misdirected) : match;
  }

  /** Checks credentials first, so an unauthorised client is rejected whether or not the path exists. */
  async #respondTo(match: Match, request: IncomingExchange): Promise<HttpResponse> {
    const { security, metrics } = this.#options;
    const { path, queryText, isAtSendersAddress, incoming } = request;
    const { method = 'GET', socket } = incoming;
    const headers = headersOf(match, path, incoming);
    const route = templateOf(match);
    const takesSamples = match.outcome === 'found' && match.route.takesSamples;
    const head = {
      method,
      path,
      queryText,
      headers,
      route,
      takesSamples,
      isAtSendersAddress,
      remoteAddress: socket.remoteAddress,
    };
    const admission = security && (await security.admit(head));
    if (admission?.outcome === 'refused') {
      metrics.notAdmitted.inc({ route: route ?? OTHER, status: String(admission.response.status) });
      return admission.response;
    }
    if (match.outcome !== 'found') return unmatchedResponse(match);
    const user = admission?.user;
    const response = await this.#handle(match, request, admission ?? { headers });
    if (security === undefined || response.stream === undefined) return response;
    const isAdmitted = async (): Promise<boolean> => {
      const again = await security.admit(head);
      return again.outcome === 'admitted' && again.user === user;
    };
    return { ...response, stream: whileAdmitted(response.stream, isAdmitted) };
  }

  #reportAlerts({ socket }: IncomingMessage, path: string, status: number): void {
    this.#options.metrics.refusedAlerts.inc({ status: String(status) });
    const fields = { path: path.slice(0, MAX_LOGGED_PATH), status, remoteAddress: socket.remoteAddress };
    this.#options.logger.warn(fields, 'a post of alerts was refused');
  }

  #withHeaders(response: HttpResponse): HttpResponse {
    const { security } = this.#options;
    return security === undefined ? response : { ...response, headers: { ...security.headers(), ...response.headers } };
  }

  async #handle(match: Found, request: IncomingExchange, { headers, user, tenant }: Admitted): Promise<HttpResponse> {
    const { route, params } = match;
    const exchange = new Exchange(request, {
      headers,
      user,
      tenant,
      params,
      budget: this.#options.budget,
      maxBodyBytes: route.maxBodyBytes ?? this.#options.maxBodyBytes,
      onRefused: (reason) => this.#options.metrics.refused.inc({ route: route.template, reason }),
    });
    try {
      return await route.handler(exchange);
    } catch (error) {
      // The handler gave up because the client has gone.
      if (exchange.signal.aborted && error === exchange.signal.reason) return RETRY;
      return this.#onHandlerError(error, `${request.incoming.method ?? ''} ${route.template}`);
    } finally {
      exchange.release();
    }
  }

  #onHandlerError(cause: unknown, request: string): HttpResponse {
    const retryable = typeof cause === 'object' && cause !== null && 'retryable' in cause && cause.retryable === true;
    const error = new TandemError('TANDEM_HTTP_HANDLER_FAILED', `cannot answer "${request}"`, { cause });
    this.#options.logger.error({ request, code: error.code, retryable, error }, 'request failed');
    return retryable ? RETRY : FAILED;
  }

  #count(route: string, method: string, status: string, startMs: number): void {
    const { metrics } = this.#options;
    metrics.requests.inc({ route, method: METHODS.has(method) ? method : OTHER, status });
    metrics.duration.observe({ route, status }, (performance.now() - startMs) / 1000);
  }
}

type Admitted = Omit<Extract<Admission, { readonly outcome: 'admitted' }>, 'outcome'>;
type Found = Extract<Match, { readonly outcome: 'found' }>;
type Refused = Exclude<Match, Found>;

/** Splits a request target, which may be an absolute URL, into path and query. */
function splitUrl(target: string): readonly [path: string, queryText: string] {
  const origin = target.startsWith('/') ? '' : (/^https?:\/\/[^/?]*/iu.exec(target)?.[0] ?? '');
  const relative = origin === '' ? target : target.slice(origin.length);
  const mark = relative.indexOf('?');
  return mark === -1 ? [relative, ''] : [relative.slice(0, mark), relative.slice(mark + 1)];
}

function headersOf(match: Match, path: string, { headers }: IncomingMessage): IncomingMessage['headers'] {
  if (match.outcome !== 'found') return headers;
  return match.route.headersOf?.({ path, params: match.params, headers }) ?? headers;
}

function unmatchedResponse(match: Refused): HttpResponse {
  if (match.outcome === 'not-found') return NOT_FOUND;
  return { status: 405, headers: { allow: match.allow }, body: `method not allowed, use ${match.allow}\n` };
}

/** Returns the template that matched the path, regardless of the method. */
function templateOf(match: Match): string | undefined {
  if (match.outcome === 'not-found') return undefined;
  return match.outcome === 'found' ? match.route.template : match.template;
}

function isPlainRefusal({ status, headers }: HttpResponse): boolean {
  return status >= 400 && (headers?.['content-type'] ?? TEXT).startsWith('text/');
}

function statusClass(status: number): string {
  return STATUS_CLASSES[Math.floor(status / 100) - 1] ?? OTHER;
}

const compress = promisify(gzip);
/** This level takes a third of the default's time and produces slightly larger responses. */
const FAST = { level: constants.Z_BEST_SPEED };
/** Below this, compressing costs more than it saves. */
const MIN_COMPRESSED_BYTES = 1024;
const COMPRESSIBLE =
  /^(?:text\/|application\/(?:json|javascript|yaml|openmetrics-text|vnd\.google\.protobuf)|image\/svg)/u;
const TEXT = 'text/plain; charset=utf-8';

/**
 * Sends a response, compressed if the client accepts that and it is worthwhile. `close` ends the connection
 * afterwards.
 */
function respond(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  response: HttpResponse,
  close: boolean,
): Promise<void> | void {
  if (outgoing.destroyed || outgoing.headersSent) return;
  if (close) outgoing.shouldKeepAlive = false;
  const { body = '', headers } = response;
  if (response.status === 204 || response.status === 304) {
    outgoing.writeHead(response.status, headers).end();
  } else if (asksForGzip(incoming.headers) && isCompressible(response)) {
    return respondCompressed(incoming, outgoing, response);
  } else {
    send(incoming, outgoing, response, { 'content-length': Buffer.byteLength(body) });
  }
}

async function respondCompressed(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  response: HttpResponse,
): Promise<void> {
  const body = await compress(response.body ?? '', FAST);
  const headers = { 'content-length': body.length, 'content-encoding': 'gzip', vary: 'accept-encoding' };
  send(incoming, outgoing, { ...response, body }, headers);
}

function send(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  response: HttpResponse,
  headers: OutgoingHttpHeaders,
): void {
  if (response.body !== undefined) headers['content-type'] = TEXT;
  outgoing.writeHead(response.status, response.headers === undefined ? headers : { ...headers, ...response.headers });
  if (incoming.method === 'HEAD' || response.body === undefined) outgoing.end();
  else outgoing.end(response.body);
}

function isCompressible({ body, headers }: HttpResponse): boolean {
  if (body === undefined || body.length < MIN_COMPRESSED_BYTES || headers?.['content-encoding'] !== undefined) {
    return false;
  }
  return COMPRESSIBLE.test(headers?.['content-type'] ?? TEXT);
}
