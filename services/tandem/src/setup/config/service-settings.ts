import { type DedupSettings, dedupSettings as settingsOfDedup, labelsOfTenants } from '@tandem/dedup';
import { type ForwardSettings, targetSettings } from '@tandem/forward';
import { type IngestSettings, limitSettings, type TenantSettings } from '@tandem/ingest';
import { topicName } from '@tandem/log';

import type { TandemConfig } from './schema.ts';

/** The maximum record size in any topic, and the part of it reserved for the key and headers. */
const MAX_RECORD_BYTES = 1_048_576;
const RECORD_MARGIN_BYTES = 64 * 1024;

export function ingestSettings(config: TandemConfig): IngestSettings {
  const { ingest, stream } = config;
  return {
    ...tenantSettings(config),
    topic: topicName(stream.kafka.topic_prefix, 'samples'),
    unpairedTopic: topicName(stream.kafka.topic_prefix, 'rollups'),
    heartbeatsTopic: topicName(stream.kafka.topic_prefix, 'heartbeats'),
    spread: stream.spread,
    firstSeriesDecides: ingest.first_series_decides,
    tenantHeader: ingest.tenant_header.toLowerCase(),
    defaultTenant: ingest.default_tenant,
    maxBodyBytes: ingest.max_body_size,
    maxInflightBytes: ingest.max_inflight_size,
    maxDecodedBytes: ingest.max_decoded_size,
    maxRecordBytes: MAX_RECORD_BYTES - RECORD_MARGIN_BYTES,
    maxFutureMs: ingest.max_future,
    retryAfterSeconds: ingest.retry_after,
  };
}

/** Returns the reloadable part of the ingest settings. */
export function tenantSettings({ ingest, dedup }: TandemConfig): TenantSettings {
  return { labelsOf: labelsOfTenants(dedup), limits: limitSettings(ingest), otlp: ingest.otlp };
}

/** Returns whether rollup produces series that are forwarded to the targets. */
export function forwardsRollups({ rollup }: TandemConfig): boolean {
  return rollup.rule_files.length + rollup.stream_aggregation_files.length > 0;
}

export function forwardSettings(config: TandemConfig): ForwardSettings {
  const { forward, ingest, stream } = config;
  return {
    targets: forward.targets.map(targetSettings),
    topics: {
      sources: [
        topicName(stream.kafka.topic_prefix, 'deduped'),
        ...(forwardsRollups(config) ? [topicName(stream.kafka.topic_prefix, 'rollups')] : []),
      ],
      rejects: topicName(stream.kafka.topic_prefix, 'rejects'),
    },
    retention: { timeMs: stream.samples_retention_time, bytes: stream.samples_retention_size },
    commitIntervalMs: forward.commit_interval,
    maxRecordBytes: MAX_RECORD_BYTES,
    maxDecodedBytes: ingest.max_decoded_size,
  };
}

export function dedupSettings(config: TandemConfig): DedupSettings {
  return settingsOfDedup(config.dedup, {
    prefix: config.stream.kafka.topic_prefix,
    spread: config.stream.spread,
    maxDecodedBytes: config.ingest.max_decoded_size,
    maxRecordBytes: MAX_RECORD_BYTES - RECORD_MARGIN_BYTES,
  });
}

/** Returns whether any rules, stream aggregations or federation selectors are configured. */
export function hasRollups(config: TandemConfig): boolean {
  return forwardsRollups(config) || config.rollup.federate.match.length > 0;
}
