import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { dedupTopics, type TallyRow } from '@tandem/dedup';
import { COMMAND_TIMEOUT_MS, haTopics, isRefused, readLedger, steerCluster } from '@tandem/pairs';
import { RemoteWriteClient } from '@tandem/remote-write/client';
import { createServer, type Handler, type HttpServer } from '@tandem/runtime/server';
import { createLogger, createMetrics, type RootLogger } from '@tandem/runtime/telemetry';

import { consoleRoutes } from '../console/routes.ts';
import { createSink, type Sink } from '../operations/sink/sink.ts';
import type { TandemProcess } from '../process/assemble.ts';
import { composeProcess } from '../process/pipeline/compose.ts';
import { SERVICES } from '../process/pipeline/service-parts.ts';
import type { TandemConfig } from '../setup/config/schema.ts';
import { VERSION } from '../version.ts';
import { Balance } from './balance.ts';
import { demoConfig, LOOPBACK } from './demo-config.ts';
import { Replica } from './replica.ts';
import { ALERT, RULE, RuleResults } from './traffic.ts';

export const TIMING = {
  intervalMs: 1000,
  /** One and a half scrape intervals. */
  widestSeamMs: 1500,
} as const;

const CLUSTER = 'demo';

interface Elected {
  readonly replica: string;
  readonly pinned: boolean;
}

export interface Stage {
  readonly sink: Sink;
  readonly pipeline: TandemProcess;
  readonly replicas: readonly [Replica, Replica];
  readonly balance: Balance;
  readonly results: RuleResults;
  /** Returns the number of notifications that the webhook has received. */
  readonly notifications: () => number;
  /** Asks Tandem's API for the elected replica. */
  readonly elected: () => Promise<Elected | undefined>;
  /** Elects a replica, like `tandem ha failover`. Resolves to whether dedup agreed. */
  readonly handOver: (replica: string) => Promise<boolean>;
  /** Reads dedup's committed counts, like `tandem ha ledger`. */
  readonly ledger: () => Promise<readonly TallyRow[]>;
  close(): Promise<void>;
}

/** Sets up two replicas, a pipeline on a temporary embedded log, a sink and a webhook. */
export async function buildStage(failoverTimeoutMs: number, onError: (error: unknown) => void): Promise<Stage> {
  const directory = mkdtempSync(join(tmpdir(), 'tandem-demo-'));
  const logger = createLogger({ level: 'error', format: 'logfmt' });
  const balance = new Balance(failoverTimeoutMs);
  const results = new RuleResults();
  const sink = await startSink(balance, results, logger);
  let notifications = 0;
  const webhook = await startWebhook(() => notifications++, logger);
  const config = demoConfig(directory, { sinkUrl: sink.server.url, webhookUrl: webhook.url, failoverTimeoutMs });
  const pipeline = await startPipeline(config, logger);
  const clients: RemoteWriteClient[] = [];
  const startMs = Date.now() + TIMING.intervalMs / 10;
  const replica = (name: string, firstScrapeMs: number): Replica => {
    const client = new RemoteWriteClient({
      url: `${pipeline.server.url}/api/v1/write`,
      userAgent: `tandem-demo/${VERSION}`,
    });
    clients.push(client);
    return new Replica({
      name,
      cluster: CLUSTER,
      shopOpenedMs: startMs,
      client,
      intervalMs: TIMING.intervalMs,
      firstScrapeMs,
      onAcknowledged: (series, timestampMs) => balance.acknowledged(name, series, timestampMs),
      onError,
    });
  };
  const replicas = [replica('a', startMs), replica('b', startMs + TIMING.intervalMs * 0.6)] as const;
  return {
    sink,
    pipeline,
    replicas,
    ...{ balance, results, notifications: () => notifications },
    elected: () => electedReplica(pipeline),
    handOver: (name) => handOver(pipeline, config, name),
    ledger: () => ledgerRows(pipeline, config),
    close: async () => {
      await Promise.all(replicas.map((instance) => instance.kill()));
      await pipeline.app.stop();
      await Promise.all([sink.server.stop(), webhook.stop()]);
      await Promise.all(clients.map((client) => client.close()));
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

async function startSink(balance: Balance, results: RuleResults, logger: RootLogger): Promise<Sink> {
  const sink = createSink({
    listenAddress: { host: LOOPBACK, port: 0 },
    replicaLabel: '__replica__',
    maxSeries: 100_000,
    logger,
    metrics: createMetrics({ version: VERSION, processMetrics: false }),
    onSample: (series, timestampMs, value) => {
      if (series.startsWith(`${RULE.record}{`)) results.add(timestampMs, value ?? NaN);
      else if (series.startsWith('ALERTS')) results.ofAlerts++;
      else balance.delivered(series, timestampMs);
    },
  });
  await sink.server.start();
  return sink;
}

async function startWebhook(onNotification: () => void, logger: RootLogger): Promise<HttpServer> {
  const handler: Handler = async (request) => {
    const body = await request.readBody();
    if (body.outcome === 'refused') return body.response;
    // Someone who explores the console may post other alerts.
    if (body.bytes.includes(ALERT.alert)) onNotification();
    return { status: 204 };
  };
  const server = createServer({
    listenAddress: { host: LOOPBACK, port: 0 },
    routes: [{ method: 'POST', path: '/', handler }],
    logger,
    metrics: createMetrics({ version: VERSION, processMetrics: false }),
  });
  await server.start();
  return server;
}

async function electedReplica({ server }: TandemProcess): Promise<Elected | undefined> {
  const response = await fetch(`${server.url}/api/v1/ha/clusters`);
  const { clusters } = (await response.json()) as {
    readonly clusters: readonly { readonly elected?: Elected }[];
  };
  return clusters[0]?.elected;
}

async function handOver({ log }: TandemProcess, { stream, ingest }: TandemConfig, replica: string): Promise<boolean> {
  const result = await steerCluster(log, haTopics(stream.kafka.topic_prefix), {
    ...{ tenant: ingest.default_tenant, cluster: CLUSTER, command: 'failover', replica, force: false },
    ...{ by: 'tandem demo', why: 'A planned handover, as before an upgrade.' },
    forceHint: 'the demo elects no silent replica',
    nowMs: Date.now(),
    timeoutMs: COMMAND_TIMEOUT_MS,
  });
  return !isRefused(result);
}

async function ledgerRows({ log }: TandemProcess, { stream, ingest }: TandemConfig): Promise<readonly TallyRow[]> {
  const request = { tenant: ingest.default_tenant, cluster: CLUSTER, fromMs: 0 };
  const { rows } = await readLedger(log, dedupTopics(stream.kafka.topic_prefix), request);
  return rows;
}

async function startPipeline(config: TandemConfig, logger: RootLogger): Promise<TandemProcess> {
  let current = config;
  const pipeline = await composeProcess({
    config,
    readConfig: () => current,
    services: SERVICES,
    defaultAddress: { host: LOOPBACK, port: 0 },
    logger,
    metrics: createMetrics({ version: VERSION }),
    instance: 'demo',
    console: consoleRoutes,
    version: VERSION,
  });
  await pipeline.app.start();
  // Alerts link to the console, whose port is known only now.
  const alerting = { ...config.rollup.alerting, external_url: new URL(pipeline.server.url) };
  current = { ...config, rollup: { ...config.rollup, alerting } };
  await pipeline.reload();
  return pipeline;
}
