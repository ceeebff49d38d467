import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { dedupTopics, type TallyRow } from '@tandem/dedup';
import type { Log } from '@tandem/log';
import { COMMAND_TIMEOUT_MS, haTopics, isRefused, readLedger, steerCluster } from '@tandem/pairs';
import { RemoteWriteClient } from '@tandem/remote-write/client';
import { createServer, type Handler, type HttpServer } from '@tandem/runtime/server';
import { createLogger, createMetrics, type Metrics, type RootLogger } from '@tandem/runtime/telemetry';

import { createSink, type Sink } from '../sink/sink.ts';
import { Balance } from './balance.ts';
import { type DemoConfig, demoConfig, LOOPBACK } from './demo-config.ts';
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

/** A running `tandem up`. */
export interface Pipeline {
  readonly url: string;
  readonly log: Log;
  readonly topicPrefix: string;
  readonly tenant: string;
  stop(): Promise<unknown>;
}

/** What the `tandem` command does for the demo. */
export interface DemoHost {
  readonly version: string;
  /** Starts all services and the console in this process. */
  readonly startPipeline: (config: DemoConfig, logger: RootLogger) => Promise<Pipeline>;
}

export interface Stage {
  readonly sink: Sink;
  readonly pipeline: Pipeline;
  readonly replicas: readonly [Replica, Replica];
  readonly balance: Balance;
  readonly results: RuleResults;
  /** Returns the number of notifications that the webhook has received. */
  readonly notifications: () => number;
  /** Asks Tandem's API for the elected replica. */
  readonly elected: () => Promise<Elected | undefined>;
  /** Elects a replica, like `tandem ha failover`. Resolves to whether dedup agreed. */
  readonly handOver: (replica: string) => Promise<boolean>;
  /** Takes the demo's alert, like `tandem oncall ack`. Resolves to its fingerprint. */
  readonly acknowledge: (by: string) => Promise<string>;
  /** Asks the history who has taken the alert with a fingerprint. */
  readonly takenBy: (fingerprint: string) => Promise<string | undefined>;
  /** Reads dedup's committed counts, like `tandem ha ledger`. */
  readonly ledger: () => Promise<readonly TallyRow[]>;
  close(): Promise<void>;
}

/** Sets up two replicas, a pipeline on a temporary embedded log, a sink and a webhook. */
export async function buildStage(
  { version, startPipeline }: DemoHost,
  failoverTimeoutMs: number,
  onError: (error: unknown) => void,
): Promise<Stage> {
  const directory = mkdtempSync(join(tmpdir(), 'tandem-demo-'));
  const logger = createLogger({ level: 'error', format: 'logfmt' });
  const telemetry = (): Telemetry => ({ logger, metrics: createMetrics({ version, processMetrics: false }) });
  const balance = new Balance(failoverTimeoutMs);
  const results = new RuleResults();
  const sink = await startSink(balance, results, telemetry());
  let notifications = 0;
  const webhook = await startWebhook(() => notifications++, telemetry());
  const config = demoConfig(directory, { sinkUrl: sink.server.url, webhookUrl: webhook.url, failoverTimeoutMs });
  const pipeline = await startPipeline(config, logger);
  const clients: RemoteWriteClient[] = [];
  const startMs = Date.now() + TIMING.intervalMs / 10;
  const replica = (name: string, firstScrapeMs: number): Replica => {
    const client = new RemoteWriteClient({
      url: `${pipeline.url}/api/v1/write`,
      userAgent: `tandem-demo/${version}`,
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
    balance,
    results,
    notifications: () => notifications,
    elected: () => electedReplica(pipeline),
    handOver: (name) => handOver(pipeline, name),
    acknowledge: (by) => acknowledge(pipeline, by),
    takenBy: (fingerprint) => takenBy(pipeline, fingerprint),
    ledger: () => ledgerRows(pipeline),
    close: async () => {
      await Promise.all(replicas.map((instance) => instance.kill()));
      await pipeline.stop();
      await Promise.all([sink.server.stop(), webhook.stop()]);
      await Promise.all(clients.map((client) => client.close()));
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

interface Telemetry {
  readonly logger: RootLogger;
  readonly metrics: Metrics;
}

async function startSink(balance: Balance, results: RuleResults, telemetry: Telemetry): Promise<Sink> {
  const sink = createSink({
    listenAddress: { host: LOOPBACK, port: 0 },
    replicaLabel: '__replica__',
    maxSeries: 100_000,
    ...telemetry,
    onSample: (series, timestampMs, value) => {
      if (series.startsWith(`${RULE.record}{`)) results.add(timestampMs, value ?? NaN);
      else if (series.startsWith('ALERTS')) results.ofAlerts++;
      else balance.delivered(series, timestampMs);
    },
  });
  await sink.server.start();
  return sink;
}

async function startWebhook(onNotification: () => void, telemetry: Telemetry): Promise<HttpServer> {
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
    ...telemetry,
  });
  await server.start();
  return server;
}

async function electedReplica({ url }: Pipeline): Promise<Elected | undefined> {
  const response = await fetch(`${url}/api/v1/ha/clusters`);
  const { clusters } = (await response.json()) as {
    readonly clusters: readonly { readonly elected?: Elected }[];
  };
  return clusters[0]?.elected;
}

async function handOver({ log, topicPrefix, tenant }: Pipeline, replica: string): Promise<boolean> {
  const result = await steerCluster(log, haTopics(topicPrefix), {
    tenant,
    cluster: CLUSTER,
    command: 'failover',
    replica,
    force: false,
    by: 'tandem demo',
    why: 'A planned handover, as before an upgrade.',
    forceHint: 'the demo elects no silent replica',
    nowMs: Date.now(),
    timeoutMs: COMMAND_TIMEOUT_MS,
  });
  return !isRefused(result);
}

async function acknowledge({ url }: Pipeline, by: string): Promise<string> {
  const response = await fetch(`${url}/api/v2/tandem/acknowledgements`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ filter: [`alertname="${ALERT.alert}"`], by, comment: 'It is only a sale.' }),
  });
  if (!response.ok) throw new Error(`cannot finish the demo: ${await response.text()}`);
  const [taken] = (await response.json()) as readonly { readonly fingerprint: string }[];
  return taken?.fingerprint ?? '';
}

async function takenBy({ url }: Pipeline, fingerprint: string): Promise<string | undefined> {
  const response = await fetch(`${url}/api/v2/tandem/history?fingerprint=${fingerprint}`);
  const { episodes } = (await response.json()) as {
    readonly episodes: readonly { readonly facts: readonly Readonly<Record<'kind' | 'who', string>>[] }[];
  };
  return episodes[0]?.facts.find(({ kind }) => kind === 'acknowledged')?.who;
}

async function ledgerRows({ log, topicPrefix, tenant }: Pipeline): Promise<readonly TallyRow[]> {
  const request = { tenant, cluster: CLUSTER, fromMs: 0 };
  const { rows } = await readLedger(log, dedupTopics(topicPrefix), request);
  return rows;
}
