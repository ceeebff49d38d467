import { Buffer } from 'node:buffer';

import { retryAfterMs, withUserInfo } from '@tandem/remote-write/client';
import { describeError, TandemError } from '@tandem/runtime/errors';
import {
  HttpClient,
  type HttpConfig,
  type HttpResponse,
  oneLine,
  Redactor,
  RequestError,
} from '@tandem/runtime/http-client';
import { sleep } from '@tandem/runtime/time';

import { readError, readMatrix, type StoreSeries } from './answer.ts';

const MAX_RESPONSE_BYTES = 32 * 1024 * 1024;
/** The waits between attempts add up to about a minute, unless the store asks for others. */
const RETRY_WAITS_MS = [250, 1000, 2000, 4000, 8000, 16_000, 30_000];
/** Masking a header value such as the tenant `1` would garble the store's messages. */
const MIN_SECRET_LENGTH = 4;
/** Stores have no common code for a query that is over a limit, but all of them say so. */
const OVER_LIMIT = /too many|too large|exceed|limit/iu;
/** The statuses of a proxy that gave up waiting. The stores themselves answer 422, 500 or 503, and say why. */
const TIMEOUT_STATUSES = new Set([408, 504, 524]);
const TIMED_OUT = /timed out|timeout|deadline/iu;
/** VictoriaMetrics moves the steps of answers that it caches. The others turn off partial answers. */
const EXACT_ANSWERS = { nocache: '1', deny_partial_response: '1', partial_response: 'false' };

export interface QueryClientOptions {
  /** The part before `/api/v1/query`. Its query string is sent with every request. */
  readonly url: URL;
  readonly http: HttpConfig;
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly userAgent: string;
  readonly now: () => number;
  readonly signal: AbortSignal;
  readonly onRetry: (problem: string) => void;
}

export interface Query {
  readonly path: 'query' | 'query_range';
  readonly parameters: { readonly query: string } & Readonly<Record<string, string>>;
}

/** A query that was too large or too slow may succeed over a shorter range. */
export type Answer = Complete | { readonly tooMuch: 'large' | 'slow' };

interface Complete {
  readonly series: readonly StoreSeries[];
}

interface Failed {
  readonly problem: string;
  /** What follows if the query is not divided. */
  readonly next: 'retry' | 'stop';
  readonly tooMuch?: 'large' | 'slow' | undefined;
  readonly waitMs?: number | undefined;
}

/** Asks a Prometheus-compatible store for matrices. */
export class QueryClient {
  readonly #options: QueryClientOptions;
  readonly #redactor = new Redactor(MIN_SECRET_LENGTH);
  readonly #http: HttpClient;
  #hasAnswered = false;

  constructor(options: QueryClientOptions) {
    const { url, http, userAgent, now } = options;
    this.#options = options;
    for (const value of url.searchParams.values()) this.#redactor.add(value);
    const context = { userAgent, now, environment: process.env, redactor: this.#redactor };
    this.#http = new HttpClient(withUserInfo(http, url), context);
  }

  /** The URL without its credentials and query string. */
  get address(): string {
    const { origin, pathname } = this.#options.url;
    return origin + pathname.replace(/\/+$/u, '');
  }

  /** Tells stores apart. It may contain secrets. */
  get identity(): string {
    return this.address + this.#options.url.search;
  }

  /**
   * @param isDivisible whether the caller can ask for a shorter range instead
   * @throws {TandemError} if the store gives no complete answer, or the signal's reason
   */
  async ask(query: Query, isDivisible: boolean): Promise<Answer> {
    const { signal, onRetry } = this.#options;
    for (let attempt = 0; ; attempt++) {
      const outcome = await this.#attempt(query);
      signal.throwIfAborted();
      if ('series' in outcome) return outcome;
      const problem = oneLine(this.#redactor.redact(outcome.problem));
      if (outcome.tooMuch !== undefined && isDivisible) {
        if (outcome.tooMuch === 'slow') onRetry(`${problem}; its range is divided`);
        return { tooMuch: outcome.tooMuch };
      }
      const waitMs = RETRY_WAITS_MS[attempt];
      if (outcome.next === 'stop' || waitMs === undefined) throw this.errorOf(query, problem);
      onRetry(problem);
      await sleep(outcome.waitMs ?? waitMs, signal);
    }
  }

  errorOf({ parameters }: Query, problem: string): Error {
    const message = `cannot query ${this.address} for ${oneLine(parameters.query)}: ${problem}`;
    return new TandemError('TANDEM_BACKFILL_STORE', message);
  }

  close(): Promise<void> {
    return this.#http.close();
  }

  async #attempt({ path, parameters }: Query): Promise<Complete | Failed> {
    const { url, headers, timeoutMs, signal } = this.#options;
    let response: HttpResponse;
    try {
      response = await this.#http.request({
        url: new URL(`${this.address}/api/v1/${path}${url.search}`),
        method: 'POST',
        headers: { ...headers, 'content-type': 'application/x-www-form-urlencoded' },
        body: new URLSearchParams({ ...parameters, ...EXACT_ANSWERS }).toString(),
        redirects: 'resend',
        maxResponseBytes: MAX_RESPONSE_BYTES,
        timeoutMs,
        signal,
      });
    } catch (error) {
      // If the store has never answered, the URL or the TLS settings are probably wrong.
      if (!this.#hasAnswered) return { problem: describeError(error), next: 'stop' };
      const isSlow = error instanceof RequestError && error.reason === 'timeout';
      return { problem: describeError(error), next: 'retry', tooMuch: isSlow ? 'slow' : undefined };
    }
    this.#hasAnswered = true;
    return this.#read(response);
  }

  #read({ status, headers, text }: HttpResponse): Complete | Failed {
    if (status === 200) {
      if (Buffer.byteLength(text) >= MAX_RESPONSE_BYTES)
        return { problem: 'its answer is over 32 MiB', next: 'stop', tooMuch: 'large' };
      const matrix = readMatrix(text);
      return matrix.ok ? { series: matrix.value } : { problem: matrix.error, next: 'stop' };
    }
    const message = readError(text);
    const problem = `it answered ${status}${adviceOn(status)}${message === '' ? '' : `: ${message}`}`;
    const isSlow = TIMEOUT_STATUSES.has(status) || ((status === 422 || status >= 499) && TIMED_OUT.test(message));
    if (isSlow || status === 429 || status >= 500) {
      const waitMs = retryAfterMs([headers['retry-after']].flat()[0], this.#options.now());
      return { problem, next: 'retry', waitMs, tooMuch: isSlow ? 'slow' : undefined };
    }
    const isOverLimit = status === 413 || ([400, 422].includes(status) && OVER_LIMIT.test(message));
    return { problem, next: 'stop', tooMuch: isOverLimit ? 'large' : undefined };
  }
}

function adviceOn(status: number): string {
  if (status === 401 || status === 403) return ' (check --http.config.file and --tenant)';
  return status === 404 || status === 405 ? ' (--url is the part before /api/v1/query)' : '';
}
