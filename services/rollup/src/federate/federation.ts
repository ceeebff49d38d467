import type { RecordReader } from '@tandem/log';
import { parseSelector } from '@tandem/promql/syntax';
import { Supervisor } from '@tandem/runtime/lifecycle';
import type { MemoryBudget } from '@tandem/runtime/memory';
import type { ReadinessCheck, Route } from '@tandem/runtime/server';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';

import { ROLLUP_METRICS } from '../metrics.ts';
import type { FederationSettings } from '../settings.ts';
import { federateRoute } from './federate-route.ts';
import { FollowedSeries } from './followed-series.ts';
import { currentMetadata, type DescribedRules } from './metadata.ts';

/** The interval at which ended series and idle selectors are dropped. */
const SWEEP_INTERVAL_MS = 60_000;

export interface FederationOptions {
  readonly log: RecordReader;
  readonly settings: FederationSettings;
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
  /** Passes once the selectors that were warm at the start have been read. */
  readonly readiness: ReadinessCheck;
  /** Replaces the selectors that are followed for all tenants without a scrape. They must be valid. */
  keepWarm(selectors: readonly string[]): void;
  start(): Promise<void>;
  stop(): Promise<void>;
}

/**
 * Serves the deduplicated series and the results of rules to Prometheus servers that scrape them. An instance reads all
 * partitions, so any of them can answer. It reads nothing until somebody asks.
 */
export function createFederation(options: FederationOptions): Federation {
  const { settings, rules, logger, metrics } = options;
  // A process without rules must not export their metrics.
  const { unreadable, federatedSeries, federatedSeriesLimit, federatedRefused } = ROLLUP_METRICS;
  const instruments = metrics.instruments({ unreadable, federatedSeries, federatedSeriesLimit, federatedRefused });
  const supervisor = new Supervisor({ logger, metrics });
  const series = new FollowedSeries({
    ...options,
    supervisor,
    onRefused: (tenant, refused) => {
      instruments.federatedRefused.inc(refused.length);
      const fields = { tenant, selector: refused[0]?.text, selectors: refused.length };
      logger.warn(fields, 'the series of a selector do not fit, so its scrapes of /federate fail');
    },
    onUnreadable: (topic, problem) => {
      instruments.unreadable.inc({ topic });
      logger.warn({ topic, problem }, 'cannot decode a record, so it is not federated');
    },
  });
  instruments.federatedSeriesLimit.set(settings.maxSeries);
  metrics.beforeRender(() => instruments.federatedSeries.set(series.size));
  const stopping = new AbortController();
  let hasBeenWarm = false;
  const keepWarm = (texts: readonly string[]): void => {
    const matches = texts.flatMap((text) => {
      const parsed = parseSelector(text);
      return parsed.ok ? { text, selector: parsed.value } : [];
    });
    series.keepWarm(matches);
  };
  let isStarted = false;
  return {
    name: 'federation',
    route: federateRoute({ ...options, series, metadata: currentMetadata(rules) }),
    readiness: () => {
      hasBeenWarm ||= isStarted && series.isWarm;
      return hasBeenWarm ? undefined : 'the series of rollup.federate.match are still loading';
    },
    keepWarm,
    start() {
      keepWarm(settings.warm);
      isStarted = true;
      const task = { name: 'federation eviction', problem: 'cannot forget old series', signal: stopping.signal };
      void supervisor.repeat(task, { intervalMs: SWEEP_INTERVAL_MS }, () => series.sweep());
      return Promise.resolve();
    },
    async stop() {
      stopping.abort();
      await series.stop();
    },
  };
}
