import { compileAnchored, type Outcome, success } from '@tandem/alertmanager';
import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';

/** What pages of other origins may ask of the API. With `off`, no CORS headers are sent. */
export type CorsPolicy = CorsRules | 'off';

interface CorsRules {
  /** Returns the value of `Access-Control-Allow-Origin`, or `undefined` to refuse the origin. */
  readonly allowOrigin: (origin: string) => string | undefined;
}

const METHODS: readonly string[] = ['GET', 'POST', 'DELETE', 'OPTIONS'];
const MAX_AGE_SECONDS = 600;

/** Parses `--web.cors.origin`, an anchored regular expression. */
export function parseCorsOrigin(pattern: string | undefined): Outcome<CorsPolicy> {
  if (pattern === undefined || pattern === '') return success('off');
  const compiled = compileAnchored(pattern);
  if (!compiled.ok) return compiled;
  return success({ allowOrigin: (origin) => (compiled.value.testExact(origin) ? origin : undefined) });
}

/** Answers a preflight with 204, and CORS headers if all it asks for is allowed. Other requests give `undefined`. */
export function preflight(request: HttpRequest, cors: CorsPolicy = 'off'): HttpResponse | undefined {
  const method = headerText(request, 'access-control-request-method');
  if (cors === 'off' || request.method !== 'OPTIONS' || method === '') return undefined;
  const vary = 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers';
  const names = headerText(request, 'access-control-request-headers');
  const origin = allowedOrigin(request, method, cors);
  if (origin === undefined) return { status: 204, headers: { vary } };
  return {
    status: 204,
    headers: {
      vary,
      'access-control-allow-origin': origin,
      'access-control-allow-methods': method,
      ...(names === '' ? {} : { 'access-control-allow-headers': names }),
      'access-control-max-age': String(MAX_AGE_SECONDS),
    },
  };
}

/** Adds the cache and CORS headers that every API response has. */
export function withApiHeaders(request: HttpRequest, response: HttpResponse, cors: CorsPolicy = 'off'): HttpResponse {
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
  return origin !== '' && METHODS.includes(method) ? cors.allowOrigin(origin) : undefined;
}

function headerText({ headers }: HttpRequest, name: string): string {
  const value = headers[name];
  return typeof value === 'string' ? value : (value?.join(',') ?? '');
}

/** Returns `web.allowed_origins` in the form of `alerts.cors_origin`. */
export function corsPatternOf(origins: readonly string[] | undefined): string | undefined {
  return origins?.map((origin) => origin.replaceAll(/[^\w:/]/gu, '\\$&')).join('|');
}
