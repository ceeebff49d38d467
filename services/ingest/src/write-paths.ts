// A sender that is moved over from a store often keeps that store's path.
import type { IncomingHttpHeaders } from 'node:http';

import type { HttpRequest } from '@tandem/runtime/server';

export const WRITE_PATH = '/api/v1/write';

export const OTLP_PATH = '/v1/metrics';

/** The paths of Prometheus and Mimir for OTLP. */
export const OTLP_PATHS_OF_STORES: readonly string[] = ['/api/v1/otlp/v1/metrics', '/otlp/v1/metrics'];

const CLUSTER_OF_VICTORIA = ['', '/', '/api/v1/write', '/api/v1/push'].map(
  (end) => `/insert/:account/prometheus${end}`,
);

/** The paths of Mimir, Cortex, Thanos Receive, VictoriaMetrics and Amazon's service, in that order. */
export const PATHS_OF_STORES: readonly string[] = [
  '/api/v1/push',
  '/api/prom/push',
  '/api/v1/receive',
  '/prometheus/api/v1/write',
  '/prometheus/api/v1/push',
  ...CLUSTER_OF_VICTORIA,
  '/workspaces/:workspace/api/v1/remote_write',
];

type Head = Pick<HttpRequest, 'path' | 'params' | 'headers'>;

/** Returns the tenant that a request names in the way of the store whose path it has. */
export function tenantOfStore({ path, params: { account, workspace }, headers }: Head): string | undefined {
  if (path === '/api/v1/receive') return String(headers['thanos-tenant'] ?? '') || undefined;
  // With `multitenant` the accounts are labels, which are kept. Project 0 is the default, and a tenant has no colon.
  if (account === undefined || account === 'multitenant') return workspace;
  return account.replace(/:0$/u, '').replace(':', '_');
}

/** Puts that tenant into an empty tenant header, so that credentials and limits apply to it as to any other. */
export function withTenantOfStore(head: Head, tenantHeader: string): IncomingHttpHeaders {
  const tenant = tenantOfStore(head);
  const { headers } = head;
  return tenant === undefined || (headers[tenantHeader] ?? '') !== ''
    ? headers
    : { ...headers, [tenantHeader]: tenant };
}
