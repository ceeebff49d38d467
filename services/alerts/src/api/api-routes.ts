import { type MatcherMode } from '@tandem/alertmanager';
import { type Handler, type HttpRequest, type ReadinessCheck, type Route } from '@tandem/runtime/server';
import { type Metrics } from '@tandem/runtime/telemetry';

import { HTTP_METRICS } from '../metrics/http.ts';
import { API_PATH, ApiV2 } from './api-v2.ts';
import { type ApiBackend } from './backend.ts';
import { renderVersionInfo } from './cluster/status.ts';
import { plainError, redirect } from './http/answers.ts';
import { RequestLimiter } from './http/limits.ts';
import { pageHandlers } from '../pages/page-routes.ts';
import { gone, healthy, notFound, onlyMethods, V1_PATHS } from './http/plain-routes.ts';

/** The Alertmanager version whose API is implemented. */
export const COMPATIBLE_VERSION = '0.34.0';

export interface ApiOptions {
  readonly backend: ApiBackend;
  /** `--web.route-prefix`, such as "" or `/alerts`. */
  readonly routePrefix: string;
  /** Syntax of matchers in parameters. */
  readonly matcherMode: MatcherMode;
  readonly metrics: Metrics;
  /** `--web.get-concurrency`. 0 means the number of CPUs, but at least 8. */
  readonly getConcurrency: number;
  /** `--web.timeout`, after which a request gets a 503. 0 disables it. */
  readonly timeoutMs: number;
  /** Tandem's version. */
  readonly version: string;
  /** True if other services share the listener. Health checks and unknown paths are then left to them. */
  readonly isShared?: boolean;
  /** An additional condition for `/-/ready`. */
  readonly readiness?: ReadinessCheck | undefined;
}

/**
 * Returns the routes of Alertmanager 0.34: API v2, the v1 stubs, health checks and redirects, with simple pages in
 * place of its UI. `/-/reload`, `/debug/pprof/` and `/metrics` are not included. Other routes with exact paths take
 * precedence.
 */
export function apiRoutes(options: ApiOptions): readonly Route[] {
  const prefix = options.routePrefix;
  const limiter = new RequestLimiter(options, options.metrics.instruments(HTTP_METRICS));
  const versionInfo = renderVersionInfo({ compatible: COMPATIBLE_VERSION, version: options.version });
  const context = { backend: options.backend, matcherMode: options.matcherMode, versionInfo };
  const api = new ApiV2(prefix, context);
  const at = (path: string, name: string, handler: Handler): Route => ({
    method: '*',
    path: `${prefix}${path}`,
    handler: limiter.wrap(name, clean(handler)),
  });
  return [
    { method: '*', path: `${prefix}${API_PATH}/*`, handler: limiter.wrap(api.handlerOf, clean(api.answer)) },
    at(API_PATH, API_PATH, (request) => redirect(307, `${request.path}/${queryOf(request)}`, request.method)),
    ...Object.entries(V1_PATHS).map(([path, methods]) => at(path, path, onlyMethods(methods, gone))),
    ...[...pageHandlers(context)].map(([path, handler]) => at(path, path, onlyMethods(['GET', 'HEAD'], handler))),
    ...(options.isShared === true ? [] : ownRoutes(options, at)),
  ];
}

/** Returns the routes that are served only when alerts has the listener to itself. */
function ownRoutes(
  { routePrefix: prefix, backend, readiness }: ApiOptions,
  at: (path: string, name: string, handler: Handler) => Route,
): readonly Route[] {
  const ready: Handler = async () => {
    const reason = (await readiness?.()) ?? (backend.isLoaded() ? undefined : 'the log is being read');
    return reason === undefined ? healthy() : plainError(503, `Not ready: ${reason}`);
  };
  return [
    at('/-/healthy', '/-/healthy', onlyMethods(['GET', 'HEAD'], healthy)),
    at('/-/ready', '/-/ready', onlyMethods(['GET', 'HEAD'], ready)),
    ...redirects(prefix),
    { ...at('', 'other', notFound), path: '/*' },
  ];
}

/** Redirects to the pages. */
function redirects(prefix: string): readonly Route[] {
  if (prefix === '') return [];
  return [
    { method: '*', path: '/', handler: ({ method }) => redirect(302, prefix, method) },
    { method: '*', path: prefix, handler: ({ method }) => redirect(301, `${prefix}/`, method) },
  ];
}

/** Wraps a handler so that non-canonical paths are redirected to their canonical form. */
function clean(handler: Handler): Handler {
  return (request) => {
    if (/%(?![\dA-Fa-f]{2})/.test(request.path)) return { status: 400, body: '400 Bad Request' };
    const path = cleanPath(request.path);
    return path === request.path ? handler(request) : redirect(307, `${path}${queryOf(request)}`, request.method);
  };
}

/** Removes `.`, `..` and empty segments. */
function cleanPath(path: string): string {
  if (!/\/(?:\.{0,2}\/|\.{1,2}$)/.test(path)) return path;
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') segments.pop();
    else if (segment !== '' && segment !== '.') segments.push(segment);
  }
  const tail = path.endsWith('/') && segments.length > 0 ? '/' : '';
  return `/${segments.join('/')}${tail}`;
}

function queryOf({ query }: HttpRequest): string {
  return query.size === 0 ? '' : `?${query.toString()}`;
}
