import type { LogRecord, RecordReader } from '@tandem/log';
import { TopicFollower } from '@tandem/log/follow';
import { HEADER, isFederated } from '@tandem/records';
import { Supervisor } from '@tandem/runtime/lifecycle';
import type { MemoryBudget } from '@tandem/runtime/memory';
import type { ReadinessCheck, Route } from '@tandem/runtime/server';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';
import { inTurn } from '@tandem/runtime/time';

import { ROLLUP_METRICS } from '../metrics.ts';
import { CLOCK_SKEW_MS } from '../records/read-body.ts';
import type { FederationSettings } from '../settings.ts';
import { federateRoute } from './federate-route.ts';
import { currentMetadata, type DescribedRules } from './metadata.ts';
import { NewestSamples } from './newest-samples.ts';

/** The interval at which inactive series are evicted. */
const EVICT_INTERVAL_MS = 15_000;

export interface FederationOptions {
  readonly log: RecordReader;
  readonly settings: FederationSettings;
  /** The rules from which metric metadata is derived. */
  readonly rules: DescribedRules;
  readonly budget?: MemoryBudget;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** Federation as a component of a process. */
export interface Federation {
  readonly name: 'federation';
  /** `GET /federate`. */
  readonly route: Route;
  /** Passes once the whole lookback has been read. Until then the route responds with 503. */
  readonly readiness: ReadinessCheck;
  start(): Promise<void>;
  stop(): Promise<void>;
}

/**
 * Serves rule output to Prometheus servers that scrape it. Every instance reads all of `rollups`, so any of them can
 * give a complete response.
 */
export function createFederation({
  log,
  settings,
  rules,
  budget,
  logger,
  metrics,
  now,
}: FederationOptions): Federation {
  const instruments = metrics.instruments(ROLLUP_METRICS);
  const { topic, lookbackMs, maxSeries } = settings;
  const samples = new NewestSamples({
    ...settings,
    budget,
    now,
    observer: {
      refused: (dropped) => instruments.federatedRefused.inc(dropped),
      unreadable: (problem) => {
        instruments.unreadable.inc({ topic: 'rollups' });
        logger.warn({ problem }, 'cannot decode a record in rollups, so it is not federated');
      },
    },
  });
  const wentBack = new Map<number, string>();
  const take = (record: LogRecord, partition: number): void => {
    if (isFederated(record.headers)) samples.addRecord(record);
    const back = record.headers[HEADER.wentBack];
    if (back === undefined || back === wentBack.get(partition)) return;
    wentBack.set(partition, back);
    samples.forgetFuture();
  };
  const supervisor = new Supervisor({ logger, metrics });
  const stopping = new AbortController();
  const task = { name: 'federation', problem: 'federation cannot read rollups, retrying', signal: stopping.signal };
  const reader = new TopicFollower({
    log,
    topic,
    supervisor,
    task,
    startOf: (partition) => log.offsetAt(topic, partition, now() - lookbackMs - CLOCK_SKEW_MS),
    take: async ({ records, partition }) => {
      for (const record of records) await inTurn(() => take(record, partition));
    },
  });
  const readiness = (): string | undefined => (reader.isLoaded ? undefined : 'recorded series are still loading');
  instruments.federatedSeriesLimit.set(maxSeries);
  metrics.beforeRender(() => instruments.federatedSeries.set(samples.size));
  return {
    name: 'federation',
    route: federateRoute({ samples, metadata: currentMetadata(rules), settings, readiness, now }),
    readiness,
    start() {
      void reader.start();
      const evicting = { ...task, name: 'federation eviction', problem: 'cannot forget old series' };
      void supervisor.repeat(evicting, { intervalMs: EVICT_INTERVAL_MS }, () => samples.evict());
      return Promise.resolve();
    },
    async stop() {
      stopping.abort();
      await reader.ended();
      samples.close();
    },
  };
}
