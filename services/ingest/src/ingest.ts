import { type Clock, type Component } from '@tandem/runtime/lifecycle';
import { spreadTable } from '@tandem/records';
import { type Route } from '@tandem/runtime/server';
import { throttleLogger, type Metrics } from '@tandem/runtime/telemetry';

import { Heartbeats } from './heartbeats.ts';
import { INGEST_METRICS } from './metrics.ts';
import { type TenantSettings } from './settings.ts';
import { WriteHandler, type WriteHandlerOptions } from './write-handler.ts';

/** What ingest is made with. */
export interface IngestOptions extends Omit<WriteHandlerOptions, 'metrics' | 'heartbeats'> {
  readonly metrics: Metrics;
  readonly clock: Clock;
}

/** What ingest adds to a process. */
export interface Ingest {
  readonly routes: readonly Route[];
  /** What is to be started and stopped: heartbeats of spread clusters. */
  readonly components: readonly Component[];
  /** Goes by other labels and limits of tenants from now on. */
  reload(settings: TenantSettings): void;
}

/** The routes of ingest, for whatever server the process has. It keeps nothing that must not be lost. */
export function createIngest(options: IngestOptions): Ingest {
  const { log, settings, logger, clock } = options;
  const metrics = options.metrics.instruments(INGEST_METRICS);
  const heartbeats = new Heartbeats({
    log,
    topic: settings.heartbeatsTopic,
    shardsOf: (tenant, cluster) => spreadTable(settings.spread)(tenant, cluster),
    metrics,
    logger: throttleLogger(logger),
    clock,
  });
  const handler = new WriteHandler({ ...options, metrics, heartbeats });
  options.metrics.beforeRender(() => handler.collect());
  return {
    routes: [
      {
        method: 'POST',
        path: '/api/v1/write',
        maxBodyBytes: settings.maxBodyBytes,
        handler: (request) => handler.handle(request),
      },
    ],
    components: [heartbeats],
    reload: (changed) => handler.reload(changed),
  };
}
