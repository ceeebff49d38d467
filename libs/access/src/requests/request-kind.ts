import type { RequestHead } from '@tandem/runtime/server';

/** The kinds of request. A role, a tenant's user and the senders' port each admit only some of them. */
export type RequestKind = 'samples' | 'alerts' | 'federation' | 'health' | 'metrics' | 'other-read' | 'other-change';

const READS: ReadonlyMap<string, RequestKind> = new Map([
  ['/federate', 'federation'],
  ['/metrics', 'metrics'],
  ['/-/healthy', 'health'],
  ['/-/ready', 'health'],
]);
/** The alerts API ignores a trailing slash. */
const ALERTS_PATHS: ReadonlySet<string> = new Set(['/api/v2/alerts', '/api/v2/alerts/']);

const READING_METHODS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);
/** Views take long parameters in a body. */
const READING_POST = '/api/v1/console/views/:name';

/**
 * Whatever is not named here is an `other-read` or `other-change`, so a new route is closed to senders and tenants,
 * and any method but the reading ones is closed to readers.
 *
 * @param routePrefix the path under which the server has its routes
 */
export function kindOf({ method, path, route, takesSamples }: RequestHead, routePrefix = ''): RequestKind {
  const own = path.startsWith(routePrefix) ? path.slice(routePrefix.length) : '';
  if (READING_METHODS.has(method)) return READS.get(own) ?? 'other-read';
  if (takesSamples === true) return 'samples';
  if (method !== 'POST') return 'other-change';
  if (ALERTS_PATHS.has(own)) return 'alerts';
  return route === routePrefix + READING_POST ? 'other-read' : 'other-change';
}

export function isSending(kind: RequestKind): boolean {
  return kind === 'samples' || kind === 'alerts';
}
