import { type TopicId, topicName } from '@tandem/log';

import type { FederationSettings, RollupSettings } from '../settings.ts';
import type { RollupConfig } from './rollup-config.ts';

/** Without `dedup.forget_after`, a tenant's rules end this long after its last sample, unless it has a silent cluster. */
const SILENT_TENANT_MS = 86_400_000;
/** After this long, the clock advances the watermark of an unused partition. Prometheus retries within 5 s. */
const IDLE_AFTER_MS = 6000;
/** Alerts wait this long for samples, so that they are sent within 15 s. */
const ALERT_DELAY_MS = 10_000;
const DEFAULT_WATERMARK_DELAY_MS = 70_000;
const DEFAULT_PATIENCE_MS = 120_000;
/** The interval between checks for idle partitions. */
const TICK_MS = 5000;
/** A commit costs five requests to Kafka, and three more for each target. */
const QUIET_COMMIT_MS = 22_000;
/** Sources that are at work send a tick within a second or two of each other. */
const STALLED_AFTER_MS = 5000;
/** Evaluations wait up to an hour for a partition. */
const PENDING = { timeoutMs: 3_600_000, maxPending: 5000 };

export function rollupSettings(config: RollupConfig): RollupSettings {
  const { stream, dedup, ingest } = config;
  const topic = (id: TopicId): string => topicName(stream.kafka.topic_prefix, id);
  // Whoever has said how long to wait for samples has said it for alerts too.
  const keepsWaiting =
    dedup.watermark_delay !== DEFAULT_WATERMARK_DELAY_MS || dedup.watermark_patience !== DEFAULT_PATIENCE_MS;
  return {
    topics: {
      samples: topic('samples'),
      deduped: topic('deduped'),
      partials: topic('partials'),
      rollups: topic('rollups'),
      windows: topic('windows'),
      windowIndex: topic('window-index'),
      layout: topic('layout'),
    },
    dedupGroup: `${stream.kafka.topic_prefix}dedup`,
    ephemeralClusters: dedup.ephemeral_clusters,
    watermarkDelayMs: dedup.watermark_delay,
    alertDelayMs: config.rollup.alerting.max_delay ?? (keepsWaiting ? undefined : ALERT_DELAY_MS),
    silentTenants: {
      forMs: dedup.forget_after === 0 ? Infinity : (dedup.forget_after ?? SILENT_TENANT_MS),
      defaultTenant: ingest.default_tenant,
      ...(dedup.forget_after === undefined && { clustersTopic: topic('clusters') }),
    },
    idleAfterMs: IDLE_AFTER_MS,
    usedIdleAfterMs: dedup.watermark_patience,
    tickMs: TICK_MS,
    quietCommitMs: stream.driver === 'kafka' ? QUIET_COMMIT_MS : undefined,
    stalledAfterMs: STALLED_AFTER_MS,
    pending: PENDING,
    windowsMaxBytes: stream.windows_retention_size,
    maxDecodedBytes: ingest.max_decoded_size,
  };
}

export function federationSettings({ stream, rollup: { federate }, ingest }: RollupConfig): FederationSettings {
  const prefix = stream.kafka.topic_prefix;
  return {
    topics: { deduped: topicName(prefix, 'deduped'), rollups: topicName(prefix, 'rollups') },
    warm: federate.match,
    lookbackMs: federate.lookback,
    maxSeries: federate.max_series ?? Infinity,
    timeoutMs: federate.timeout,
    externalLabels: Object.entries(federate.external_labels).map(([name, value]) => ({ name, value })),
    tenantHeader: ingest.tenant_header,
    defaultTenant: ingest.default_tenant,
    maxDecodedBytes: ingest.max_decoded_size,
  };
}
