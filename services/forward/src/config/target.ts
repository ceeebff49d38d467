import { createHash } from 'node:crypto';

import type { Relabeling } from '@tandem/prometheus/relabel';
import type { Protocol } from '@tandem/remote-write';
import type { RemoteWriteClientOptions } from '@tandem/remote-write/client';
import { httpConfigOf } from '@tandem/runtime/http-config';

import { type AgeLimit, ageLimitOf } from './age-limits.ts';
import { type Destination, destinationOf } from './destination.ts';
import type { TargetConfig } from './index.ts';
import type { KafkaConfig } from './kafka.ts';
import { type QueueSettings, queueSettings } from './queue.ts';
import { resultRelabelings, type Tenancy, tenancyOf, tenantRelabelings } from './tenants.ts';
import type { AggregateSettings } from '@tandem/aggregates/forms';

export interface TopicSettings {
  readonly kafka: KafkaConfig;
  readonly timeoutMs: number;
  readonly tenantHeader: string;
  /** The IDs of tenants that readers do not know by their names. */
  readonly tenantIds: ReadonlyMap<string, string>;
}

export type TransportSettings =
  | ({ readonly kind: 'http' } & RemoteWriteClientOptions)
  | ({ readonly kind: 'kafka' } & TopicSettings);

/** What a request can hold besides float samples. */
export type Extra = 'exemplars' | 'metadata';

/** The resolved settings of one target. */
export interface Target {
  /** Unique name, used in metrics, logs and commands. */
  readonly name: string;
  readonly destination: Destination;
  /** Its `start_from`. */
  readonly startFrom: string | undefined;
  readonly transport: TransportSettings;
  readonly protocol: Protocol;
  /** Whether it gets 2.0 in place of its `protocol` where the samples need that and the store takes it. */
  readonly negotiates: boolean;
  readonly tenancy: Tenancy;
  readonly relabelingOf: (tenant: string) => Relabeling | undefined;
  /** The same for results that have to carry their tenant in a label. */
  readonly labellingOf: (tenant: string) => Relabeling | undefined;
  /** Changes with the relabeling rules, and with the routing. */
  readonly relabelingDigest: string;
  /** It is set if the target has `aggregate` entries. */
  readonly aggregate?: Omit<AggregateSettings, 'clusters'> | undefined;
  readonly queue: QueueSettings;
  readonly metadata: { readonly send: boolean; readonly sendIntervalMs: number; readonly maxSamplesPerSend: number };
  readonly sendExemplars: boolean;
  readonly sendNativeHistograms: boolean;
  /** What the settings ask for, but the target's format has no place for. */
  readonly unfit: ReadonlySet<Extra>;
  /** Whether its requests become single samples, so that they may have custom buckets in 1.0 too. */
  readonly takesSingleSamples: boolean;
  readonly maxRetryAfterMs: number;
  /** How far partitions may get apart in sample time. 0 is no limit. */
  readonly maxLeadMs: number;
  readonly ageLimit?: AgeLimit | undefined;
}

export function targetSettings(config: TargetConfig): Target {
  const { send, send_interval: sendIntervalMs, max_samples_per_send: maxSamplesPerSend } = config.metadata_config;
  const { write_relabel_configs: rules, tenant_label: label, aggregate: entries } = config;
  const tenancy = tenancyOf(config);
  const tenants = tenancy.only && [...tenancy.only].sort();
  const unfit = unfitOf(config);
  return {
    name: config.name,
    destination: destinationOf(config),
    startFrom: config.start_from,
    transport: transportOf(config, tenancy),
    protocol: config.protobuf_message === 'io.prometheus.write.v2.Request' ? 'v2' : 'v1',
    negotiates: negotiates(config),
    tenancy,
    relabelingOf: tenantRelabelings(config, rules),
    labellingOf: resultRelabelings(config, rules),
    relabelingDigest: createHash('sha256')
      .update(JSON.stringify(label === undefined ? rules : [rules, label, config.tenant_ids]))
      .update(tenancy.routing?.digest ?? '')
      .digest('hex')
      .slice(0, 16),
    aggregate: entries.length === 0 ? undefined : { entries, intervalMs: config.aggregate_interval, tenants },
    queue: queueSettings(config.queue_config),
    metadata: { send, sendIntervalMs, maxSamplesPerSend },
    sendExemplars: config.send_exemplars && !unfit.has('exemplars'),
    sendNativeHistograms: config.send_native_histograms,
    unfit,
    takesSingleSamples: takesSingleSamples(config),
    maxRetryAfterMs: config.max_retry_after,
    maxLeadMs: config.max_lead,
    ageLimit: ageLimitOf(config),
  };
}

/** A topic cannot be asked, and 2.0 would carry histograms and metadata that the entry has turned off. */
function negotiates(config: TargetConfig): boolean {
  const isOpen = config.protobuf_message === undefined && config.kafka === undefined;
  return isOpen && config.send_native_histograms && config.metadata_config.send;
}

function transportOf(config: TargetConfig, { ids: tenantIds }: Tenancy): TransportSettings {
  const { url, kafka, tenant_header: tenantHeader, compression } = config;
  const timeoutMs = config.remote_timeout ?? config.timeout;
  if (kafka !== undefined)
    return { kind: 'kafka', kafka, timeoutMs, tenantHeader: tenantHeader ?? 'tenant', tenantIds };
  const http = httpConfigOf(config);
  return { kind: 'http', url: url?.reveal() ?? '', timeoutMs, http, tenantHeader, tenantIds, compression };
}

function takesSingleSamples({ kafka }: TargetConfig): boolean {
  return kafka !== undefined && kafka.format !== 'remote_write';
}

function unfitOf(config: TargetConfig): ReadonlySet<Extra> {
  const unfit = new Set<Extra>();
  if (!takesSingleSamples(config)) return unfit;
  if (config.send_exemplars) unfit.add('exemplars');
  if (config.metadata_config.send) unfit.add('metadata');
  return unfit;
}
