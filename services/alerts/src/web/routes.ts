import { posix } from 'node:path';

import type { Handler, HttpRequest, HttpResponse, ReadinessCheck, Route } from '@tandem/runtime/server';
import type { Metrics } from '@tandem/runtime/telemetry';

import { API_PATH, ApiV2 } from '../api/api-v2.ts';
import type { OperationContext } from '../api/backend.ts';
import type { CorsPolicy } from '../api/cors.ts';
import { plainError, redirect } from '../api/responses.ts';
import { HTTP_METRICS } from '../metrics/instance.ts';
import { type Limits, RequestLimiter } from './request-limiter.ts';

export interface ApiOptions extends Limits, OperationContext {
  /** `--web.route-prefix`, such as "" or `/alerts`. */
  readonly routePrefix: string;
  readonly cors?: CorsPolicy;

  readonly metrics: Metrics;

  /** True if other services share the listener. Health checks and unknown paths are then left to them. */
  readonly isShared?: boolean;
  /** An additional condition for `/-/ready`. */
  readonly readiness?: ReadinessCheck | undefined;
}

/**
 * Returns the routes of Alertmanager 0.35: API v2, the v1 stubs, health checks and redirects. The UI,
 * `/-/reload`, `/debug/pprof/` and `/metrics` are not included. Other routes with exact paths take precedence.
 */
export function apiRoutes(options: ApiOptions): readonly Route[] {
  const prefix = options.routePrefix;
  const limiter = new RequestLimiter(options, options.metrics.instruments(HTTP_METRICS));
  const api = new ApiV2(prefix, options, options.cors);
  const at = (path: string, name: string, handler: Handler): Route => ({
    method: '*',
    path: `${prefix}${path}`,
    handler: limiter.wrap(name, withCleanPath(handler)),
  });
  return [
    { method: '*', path: `${prefix}${API_PATH}/*`, handler: limiter.wrap(api.handlerLabel, withCleanPath(api.handle)) },
    at(API_PATH, API_PATH, addSlash),
    ...Object.entries(V1_PATHS).map(([path, methods]) => at(path, path, onlyMethods(methods, gone))),
    ...(options.isShared === true ? [] : standaloneRoutes(options, at)),
  ];
}

/** Returns the routes that are served only when alerts has the listener to itself. */
function standaloneRoutes(
  { routePrefix: prefix, backend, readiness }: ApiOptions,
  at: (path: string, name: string, handler: Handler) => Route,
): readonly Route[] {
  const ready: Handler = async () => {
    const reason = (await readiness?.()) ?? (backend.isReady() ? undefined : 'the log is being read');
    return reason === undefined ? healthy() : plainError(503, `Not ready: ${reason}`);
  };
  return [
    at('/-/healthy', '/-/healthy', onlyMethods(['GET', 'HEAD'], healthy)),
    at('/-/ready', '/-/ready', onlyMethods(['GET', 'HEAD'], ready)),
    ...['/api', '/api/v1'].map((path) => at(path, 'other', addSlash)),
    ...redirects(prefix),
    { ...at('', 'other', notFound), path: '/*' },
  ];
}

function addSlash(request: HttpRequest): HttpResponse {
  return redirect(307, `${request.path}/${formatQuery(request)}`, request.method);
}

/** Redirects to the console. */
function redirects(prefix: string): readonly Route[] {
  if (prefix === '') return [];
  return [
    { method: '*', path: '/', handler: ({ method }) => redirect(302, prefix, method) },
    { method: '*', path: prefix, handler: ({ method }) => redirect(301, `${prefix}/`, method) },
  ];
}

/** Wraps a handler so that non-canonical paths are redirected to their canonical form. */
function withCleanPath(handler: Handler): Handler {
  return (request) => {
    if (/%(?![\dA-Fa-f]{2})/.test(request.path)) return { status: 400, body: '400 Bad Request' };
    const path = posix.normalize(request.path);
    return path === request.path ? handler(request) : redirect(307, `${path}${formatQuery(request)}`, request.method);
  };
}

function formatQuery({ query }: HttpRequest): string {
  return query.size === 0 ? '' : `?${query.toString()}`;
}

/** Restricts a handler to some methods. Others get an `Allow` header, as from Alertmanager's router outside API v2. */
function onlyMethods(methods: readonly string[], handler: Handler): Handler {
  const headers = { allow: [...methods, 'OPTIONS'].toSorted().join(', ') };
  return (request) => {
    if (methods.includes(request.method)) return handler(request);
    return request.method === 'OPTIONS' ? { status: 200, headers } : plainError(405, 'Method Not Allowed', headers);
  };
}

const GONE =
  '{"status":"deprecated","error":"The Alertmanager v1 API was deprecated in version 0.16.0 and is removed as of ' +
  'version 0.27.0 - please use the equivalent route in the v2 API"}\n';

/** The paths and methods of the removed API v1. Their response points callers to v2. */
const V1_PATHS: Readonly<Record<string, readonly string[]>> = {
  '/api/v1/status': ['GET'],
  '/api/v1/receivers': ['GET'],
  '/api/v1/alerts': ['GET', 'POST'],
  '/api/v1/silences': ['GET', 'POST'],
  '/api/v1/silence/:id': ['GET', 'DELETE'],
};

export function gone(): HttpResponse {
  return { status: 410, headers: { 'content-type': 'application/json' }, body: GONE };
}

/** Responds like Alertmanager's health checks. */
export function healthy(): HttpResponse {
  return { status: 200, body: 'OK' };
}

/** Mirrors Go's `http.NotFound`. */
function notFound(): HttpResponse {
  return plainError(404, '404 page not found');
}
