import { compileAnchored, type Outcome, success } from '@tandem/alertmanager';
import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';

/** What pages of other origins may ask of the API. With `off`, no CORS headers are sent. */
export type CorsPolicy = CorsRules | 'off';

interface CorsRules {
  /** Returns the value of `Access-Control-Allow-Origin`, or `undefined` to refuse the origin. */
  readonly allowOrigin: (origin: string) => string | undefined;
  readonly methods: readonly string[];
  readonly allowsHeaders: (names: string) => boolean;
  readonly maxAgeSeconds?: number;
}

/** Sorted, as browsers list them in a preflight request. */
const SIMPLE_HEADERS: readonly string[] = ['accept', 'content-type', 'x-requested-with'];

/** The default, as in Alertmanager 0.34.0. `DELETE` is omitted so that a page cannot expire a silence. */
const ANY_ORIGIN: CorsRules = {
  allowOrigin: () => '*',
  methods: ['GET', 'POST', 'HEAD', 'OPTIONS'],
  allowsHeaders: (names) => {
    const ranks = names.split(',').map((name) => SIMPLE_HEADERS.indexOf(name.trim()));
    return ranks.every((rank, index) => rank > (ranks[index - 1] ?? -1));
  },
};

/** Parses `--web.cors.origin`, an anchored regular expression. */
export function parseCorsOrigin(pattern: string | undefined): Outcome<CorsPolicy> {
  if (pattern === undefined) return success(ANY_ORIGIN);
  if (pattern === '') return success('off');
  const compiled = compileAnchored(pattern);
  if (!compiled.ok) return compiled;
  return success({
    allowOrigin: (origin) => (compiled.value.testExact(origin) ? origin : undefined),
    methods: ['GET', 'POST', 'DELETE', 'OPTIONS'],
    allowsHeaders: () => true,
    maxAgeSeconds: 600,
  });
}

/** Answers a preflight with 204, and CORS headers if all it asks for is allowed. Other requests give `undefined`. */
export function preflight(request: HttpRequest, cors: CorsPolicy = ANY_ORIGIN): HttpResponse | undefined {
  const method = headerText(request, 'access-control-request-method');
  if (cors === 'off' || request.method !== 'OPTIONS' || method === '') return undefined;
  const vary = 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers';
  const names = headerText(request, 'access-control-request-headers');
  const origin = allowedOrigin(request, method, cors);
  if (origin === undefined || (names !== '' && !cors.allowsHeaders(names))) return { status: 204, headers: { vary } };
  return {
    status: 204,
    headers: {
      vary,
      'access-control-allow-origin': origin,
      'access-control-allow-methods': method,
      ...(names === '' ? {} : { 'access-control-allow-headers': names }),
      ...(cors.maxAgeSeconds === undefined ? {} : { 'access-control-max-age': String(cors.maxAgeSeconds) }),
    },
  };
}

/** Adds the cache and CORS headers that every API response has. */
export function withApiHeaders(
  request: HttpRequest,
  response: HttpResponse,
  cors: CorsPolicy = ANY_ORIGIN,
): HttpResponse {
  const origin = cors === 'off' ? undefined : allowedOrigin(request, request.method, cors);
  return {
    ...response,
    headers: {
      'cache-control': 'no-store',
      ...(cors === 'off' ? {} : { vary: 'Origin' }),
      ...(origin === undefined ? {} : { 'access-control-allow-origin': origin }),
      ...response.headers,
    },
  };
}

function allowedOrigin(request: HttpRequest, method: string, cors: CorsRules): string | undefined {
  const origin = headerText(request, 'origin');
  return origin !== '' && cors.methods.includes(method) ? cors.allowOrigin(origin) : undefined;
}

function headerText({ headers }: HttpRequest, name: string): string {
  const value = headers[name];
  return typeof value === 'string' ? value : (value?.join(',') ?? '');
}

/** Returns `web.allowed_origins` in the form of `alerts.cors_origin`. */
export function corsPatternOf(origins: readonly string[] | undefined): string | undefined {
  return origins?.map((origin) => origin.replaceAll(/[^\w:/]/gu, '\\$&')).join('|');
}
