import { createServer, type HttpServer } from '@tandem/runtime/server';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { type MatcherMode } from '@tandem/alertmanager';

import { apiRoutes } from '../../src/index.ts';
import { type TestBackend } from './test-backend.ts';

/** Serves the API over HTTP from in-memory tables. */
export async function serve(backend: TestBackend, matcherMode: MatcherMode = 'default'): Promise<HttpServer> {
  const metrics = createMetrics({ version: '1', processMetrics: false });
  const web = { routePrefix: '', getConcurrency: 0, timeoutMs: 0 };
  const routes = apiRoutes({ backend, ...web, matcherMode, metrics, version: '1.0.0' });
  const listenAddress = { host: '127.0.0.1', port: 0 };
  const server = createServer({ listenAddress, routes, logger: NO_LOGGER, metrics });
  await server.start();
  return server;
}
