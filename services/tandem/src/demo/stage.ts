import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { RemoteWriteClient } from '@tandem/remote-write/client';
import { createLogger, createMetrics, type RootLogger } from '@tandem/runtime/telemetry';

import { configFromText } from '../config/load.ts';
import { composeProcess, type TandemProcess } from '../run/process.ts';
import { SERVICES } from '../run/service-parts.ts';
import { createSink, type Sink } from '../sink/sink.ts';
import { VERSION } from '../version.ts';
import { Balance } from './balance.ts';
import { Replica } from './replica.ts';

export const TIMING = {
  intervalMs: 1000,
  /** One and a half scrape intervals, plus slack for a busy machine. */
  widestSeamMs: 2000,
  /** The shortest timeouts that the election settings allow. */
  updateTimeoutMs: 1000,
  failoverTimeoutMs: 3000,
  stopElectedAfterMs: 8000,
  /** Counted from the kill, and long enough for the failover. */
  restartAfterMs: 8000,
  endAfterMs: 5000,
  /** The longest wait for in-flight samples. */
  settleMs: 5000,
} as const;

const CLUSTER = 'demo';
const LOOPBACK = '127.0.0.1';

export interface Stage {
  readonly sink: Sink;
  readonly pipeline: TandemProcess;
  readonly replicas: readonly [Replica, Replica];
  readonly balance: Balance;
  /** The wall-clock time at which the last sample arrived, Unix ms. */
  readonly lastArrivalMs: () => number;
  close(): Promise<void>;
}

/** Sets up two replicas, a pipeline on a temporary embedded log, and a sink. */
export async function buildStage(onError: (error: unknown) => void): Promise<Stage> {
  const directory = mkdtempSync(join(tmpdir(), 'tandem-demo-'));
  const logger = createLogger({ level: 'error', format: 'logfmt' });
  const balance = new Balance();
  let lastArrivalMs = 0;
  const sink = createSink({
    listenAddress: { host: LOOPBACK, port: 0 },
    replicaLabel: '__replica__',
    maxSeries: 100_000,
    logger,
    metrics: createMetrics({ version: VERSION, processMetrics: false }),
    onSample: (series, timestampMs) => {
      lastArrivalMs = Date.now();
      balance.delivered(series, timestampMs);
    },
  });
  await sink.server.start();
  const pipeline = await startPipeline(directory, sink, logger);
  const clients: RemoteWriteClient[] = [];
  const replica = (name: string): Replica => {
    const client = new RemoteWriteClient({
      url: `${pipeline.server.url}/api/v1/write`,
      userAgent: `tandem-demo/${VERSION}`,
    });
    clients.push(client);
    return new Replica({
      name,
      cluster: CLUSTER,
      scrapeUrl: `${pipeline.server.url}/metrics`,
      client,
      intervalMs: TIMING.intervalMs,
      onAcknowledged: (series, timestampMs) => balance.acknowledged(name, series, timestampMs),
      onError,
    });
  };
  const replicas = [replica('a'), replica('b')] as const;
  return {
    sink,
    pipeline,
    replicas,
    balance,
    lastArrivalMs: () => lastArrivalMs,
    close: async () => {
      await Promise.all(replicas.map((instance) => instance.kill()));
      await pipeline.app.stop();
      await sink.server.stop();
      await Promise.all(clients.map((client) => client.close()));
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

async function startPipeline(directory: string, sink: Sink, logger: RootLogger): Promise<TandemProcess> {
  const config = configFromText(demoConfig(directory, sink.server.url));
  const pipeline = await composeProcess({
    config,
    readConfig: () => config,
    services: SERVICES,
    defaultAddress: { host: LOOPBACK, port: 0 },
    logger,
    metrics: createMetrics({ version: VERSION }),
    instance: 'demo',
    version: VERSION,
  });
  await pipeline.app.start();
  return pipeline;
}

function demoConfig(directory: string, sinkUrl: string): string {
  return `
storage: { path: ${JSON.stringify(join(directory, 'data'))} }
web: { listen_address: "${LOOPBACK}:0" }
dedup:
  update_timeout: ${TIMING.updateTimeoutMs}ms
  update_timeout_jitter: 0s
  failover_timeout: ${TIMING.failoverTimeoutMs}ms
forward:
  targets: [{ name: sink, url: "${sinkUrl}/api/v1/write" }]
`;
}
