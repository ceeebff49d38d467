import { type DedupSettings, dedupSettings as settingsOfDedup, labelsOfTenants } from '@tandem/dedup';
import { type ForwardSettings, targetSettings } from '@tandem/forward';
import { type IngestSettings, limitSettings, type TenantSettings } from '@tandem/ingest';
import { rolesOf } from '@tandem/prometheus/series';
import { backlogMsOnKafka, topicName } from '@tandem/log';
import { MAX_BODY_BYTES, MAX_RECORD_BYTES } from '@tandem/records';
import { forwardsRollups } from '@tandem/rollup/setup';

import type { TandemConfig } from './schema.ts';
import { whenFull } from './when-full.ts';
import { clusterLabelsOf } from '@tandem/rule-sources';

export function ingestSettings(config: TandemConfig): IngestSettings {
  const { ingest, stream } = config;
  return {
    ...tenantSettings(config),
    topic: topicName(stream.kafka.topic_prefix, 'samples'),
    heartbeatsTopic: topicName(stream.kafka.topic_prefix, 'heartbeats'),
    spread: stream.spread,
    roleOf: rolesOf(config.dedup.names),
    firstSeriesDecides: ingest.first_series_decides,
    tenantHeader: ingest.tenant_header.toLowerCase(),
    defaultTenant: ingest.default_tenant,
    maxBodyBytes: ingest.max_body_size,
    maxInflightBytes: ingest.max_inflight_size,
    maxDecodedBytes: ingest.max_decoded_size,
    maxRecordBytes: MAX_BODY_BYTES,
    maxFutureMs: ingest.max_future,
  };
}

/** Returns the reloadable part of the ingest settings. */
export function tenantSettings({ ingest, dedup }: TandemConfig): TenantSettings {
  return { labelsOf: labelsOfTenants(dedup), limits: limitSettings(ingest), otlp: ingest.otlp };
}

export function forwardSettings(config: TandemConfig, withRollups = forwardsRollups(config)): ForwardSettings {
  const { forward, ingest, stream } = config;
  const rollups = withRollups ? topicName(stream.kafka.topic_prefix, 'rollups') : undefined;
  return {
    targets: forward.targets.map(targetSettings),
    topics: {
      sources: [topicName(stream.kafka.topic_prefix, 'deduped'), ...(rollups === undefined ? [] : [rollups])],
      rollups,
      rejects: topicName(stream.kafka.topic_prefix, 'rejects'),
    },
    defaultTenant: ingest.default_tenant,
    logAccess: stream.driver === 'kafka' ? stream.kafka : undefined,
    aggregation: {
      topics: {
        deduped: topicName(stream.kafka.topic_prefix, 'deduped'),
        aggregates: topicName(stream.kafka.topic_prefix, 'aggregates'),
        forms: topicName(stream.kafka.topic_prefix, 'aggregate-forms'),
        layout: topicName(stream.kafka.topic_prefix, 'layout'),
      },
      clusters: clusterLabelsOf(config.dedup),
    },
    retention: retentionOf(config),
    commitIntervalMs: forward.commit_interval,
    maxRecordBytes: MAX_RECORD_BYTES,
    maxDecodedBytes: ingest.max_decoded_size,
  };
}

function retentionOf(config: TandemConfig): ForwardSettings['retention'] {
  const { stream } = config;
  const limits = { timeMs: stream.samples_retention_time, bytes: stream.samples_retention_size };
  if (stream.driver === 'kafka') return { ...limits, backlogMs: backlogMsOnKafka(stream) };
  const policy = whenFull(config);
  const backlogMs = stream.keep_backlog && policy === 'keep-all' ? Infinity : limits.timeMs;
  return { ...limits, backlogMs, keepsBacklog: stream.keep_backlog, dropsOldest: policy === 'drop-oldest' };
}

export function dedupSettings(config: TandemConfig): DedupSettings {
  return settingsOfDedup(config.dedup, {
    prefix: config.stream.kafka.topic_prefix,
    spread: config.stream.spread,
    maxDecodedBytes: config.ingest.max_decoded_size,
    maxRecordBytes: MAX_BODY_BYTES,
  });
}
