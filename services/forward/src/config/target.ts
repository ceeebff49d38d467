import { createHash } from 'node:crypto';

import type { Relabeling } from '@tandem/prometheus/relabel';
import type { Protocol } from '@tandem/remote-write';
import type { RemoteWriteClientOptions } from '@tandem/remote-write/client';
import { httpConfigOf } from '@tandem/runtime/http-config';

import { type AgeLimit, ageLimitOf } from './age-limits.ts';
import { type Destination, destinationOf } from './destination.ts';
import type { TargetConfig } from './index.ts';
import { type QueueSettings, queueSettings } from './queue.ts';
import { type Tenancy, tenancyOf, tenantRelabelings } from './tenants.ts';
import type { AggregateSettings } from '@tandem/aggregates/forms';

/** The resolved settings of one target. */
export interface Target {
  /** Unique name, used in metrics, logs and commands. */
  readonly name: string;
  readonly destination: Destination;
  /** Its `start_from`. */
  readonly startFrom: string | undefined;
  readonly client: RemoteWriteClientOptions;
  readonly protocol: Protocol;
  readonly tenancy: Tenancy;
  readonly relabelingOf: (tenant: string) => Relabeling | undefined;
  /** Changes with the relabeling rules, and with the routing. */
  readonly relabelingDigest: string;
  /** It is set if the target has `aggregate` entries. */
  readonly aggregate?: Omit<AggregateSettings, 'clusters'> | undefined;
  readonly queue: QueueSettings;
  readonly metadata: { readonly send: boolean; readonly sendIntervalMs: number; readonly maxSamplesPerSend: number };
  readonly sendExemplars: boolean;
  readonly sendNativeHistograms: boolean;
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
  return {
    name: config.name,
    destination: destinationOf(config),
    startFrom: config.start_from,
    client: {
      url: config.url.reveal(),
      timeoutMs: config.remote_timeout ?? config.timeout,
      http: httpConfigOf(config),
      tenantHeader: config.tenant_header,
      tenantIds: tenancy.ids,
      compression: config.compression,
    },
    protocol: config.protobuf_message === 'prometheus.WriteRequest' ? 'v1' : 'v2',
    tenancy,
    relabelingOf: tenantRelabelings(config, rules),
    relabelingDigest: createHash('sha256')
      .update(JSON.stringify(label === undefined ? rules : [rules, label, config.tenant_ids]))
      .update(tenancy.routing?.digest ?? '')
      .digest('hex')
      .slice(0, 16),
    aggregate: entries.length === 0 ? undefined : { entries, intervalMs: config.aggregate_interval, tenants },
    queue: queueSettings(config.queue_config),
    metadata: { send, sendIntervalMs, maxSamplesPerSend },
    sendExemplars: config.send_exemplars,
    sendNativeHistograms: config.send_native_histograms,
    maxRetryAfterMs: config.max_retry_after,
    maxLeadMs: config.max_lead,
    ageLimit: ageLimitOf(config),
  };
}
