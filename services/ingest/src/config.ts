import { tenantKeys } from '@tandem/access/config';
import { relabelConfigs, relabelingOf } from '@tandem/remote-write/relabel-config';
import { type ConfigOf, derived, duration, section, size } from '@tandem/runtime/config';
import { z } from 'zod';

import type { LimitSettings, TenantLimits } from './limits.ts';

const DECODED_BYTES = 32 * 1_048_576;
/** Remote write 2.0 and OTLP send a text once for many series, but later stages may copy it for each. */
const MAX_EXPANSION = 8;

/** Samples of ordinary size fill `DECODED_BYTES` before they are this many. */
const MAX_SAMPLES = 2_000_000;
/** OTLP is decoded into objects, so a data point takes far more memory than a sample of remote write. */
const MAX_POINTS = 100_000;

const count = (): z.ZodInt => z.int().min(1);
const rate = (): z.ZodInt => z.int().min(0);

const attributes = (): z.ZodDefault<z.ZodArray<z.ZodString>> => z.array(z.string().trim().min(1)).default([]);

const otlpSection = section({
  translation_strategy: z
    .enum([
      'UnderscoreEscapingWithSuffixes',
      'UnderscoreEscapingWithoutSuffixes',
      'NoUTF8EscapingWithSuffixes',
      'NoTranslation',
    ])
    .default('UnderscoreEscapingWithSuffixes')
    .describe('Whether names are escaped with underscores, and whether they get suffixes for unit and type.'),
  promote_resource_attributes: attributes().describe(
    'Resource attributes that become labels of every series. The cluster and the replica always do.',
  ),
  promote_all_resource_attributes: z.boolean().default(false).describe('Promotes all resource attributes.'),
  ignore_resource_attributes: attributes().describe('Exceptions to promote_all_resource_attributes.'),
  keep_identifying_resource_attributes: z
    .boolean()
    .default(false)
    .describe('Keeps service.name, service.namespace and service.instance.id in target_info.'),
  convert_histograms_to_nhcb: z
    .boolean()
    .default(false)
    .describe('Turns histograms with explicit buckets into native histograms with custom buckets.'),
  promote_scope_metadata: z
    .boolean()
    .default(false)
    .describe('Adds the name, version, schema URL and attributes of the scope as otel_scope_* labels.'),
  label_name_underscore_sanitization: z
    .boolean()
    .default(true)
    .describe('Puts "key" before an escaped label name that begins with a single underscore.'),
  label_name_preserve_multiple_underscores: z
    .boolean()
    .default(true)
    .describe('Keeps runs of underscores in escaped label names.'),
})
  .refine((otlp) => !otlp.promote_all_resource_attributes || otlp.promote_resource_attributes.length === 0, {
    path: ['promote_resource_attributes'],
    error: 'must be empty with promote_all_resource_attributes',
  })
  .refine((otlp) => otlp.promote_all_resource_attributes || otlp.ignore_resource_attributes.length === 0, {
    path: ['ignore_resource_attributes'],
    error: 'needs promote_all_resource_attributes',
  });

export type OtlpConfig = ConfigOf<typeof otlpSection>;

/** Keys of `ingest` in the configuration. */
export const ingestSection = section({
  max_body_size: size({ min: '1KiB', max: '1GiB' })
    .default(32 * 1_048_576)
    .describe('Maximum compressed request size. Larger requests get 413.'),
  max_decoded_size: size({ min: '1KiB', max: '1GiB' })
    .default(DECODED_BYTES)
    .describe(
      'Maximum decompressed request size. Requests that declare more get 400. With shared labels and help texts written out for each series, a request may be 8 times this size, and at least 256MiB.',
    ),
  max_inflight_size: size({ min: '1MiB' })
    .default(256 * 1_048_576)
    .describe(
      'Maximum total size of in-flight requests. One tenant gets three quarters of what the others leave. Further requests get 503 with Retry-After.',
    ),
  max_future: duration({ min: '1s' })
    .optional()
    .describe(
      'Maximum time a sample may be in the future. Later samples are dropped, and the request gets 400. If it is unset, the stores judge samples that are over 10m ahead, and rules do not see them.',
    ),
  ...tenantKeys,
  default_tenant: z.string().min(1).default('anonymous').describe('Tenant of requests without that header.'),
  first_series_decides: z
    .boolean()
    .default(false)
    .describe(
      'Assigns a whole request to the cluster and replica of its first series, as the HA tracker does. Otherwise each series is assigned by its own labels.',
    ),
  max_samples: derived(count(), String(MAX_SAMPLES)).describe(
    'Maximum samples per request. The same limit applies to series, exemplars, metadata entries and the data points of OTLP, for which the default is 100000. Larger requests get 400 or 413.',
  ),
  max_labels: count()
    .default(1024)
    .describe('Maximum labels per series. Series with more are dropped, and the request gets 400.'),
  max_label_name_length: size({ min: '1B' })
    .default(65_536)
    .describe('Maximum label name length in UTF-8. Series that exceed it are dropped, and the request gets 400.'),
  max_label_value_length: size({ min: '1B' })
    .default(65_536)
    .describe('Maximum label value length in UTF-8. Series that exceed it are dropped, and the request gets 400.'),
  max_samples_per_second: rate()
    .default(0)
    .describe(
      'Rate limit per tenant and instance, with a burst of 20 seconds’ worth. A backlog of up to a day counts at its samples’ time. Excess requests get 429, which Prometheus only retries with retry_on_http_429. 0 means unlimited.',
    ),
  max_series_per_cluster: rate()
    .default(0)
    .describe(
      'Maximum active series of one cluster, with both replicas counted once. Samples of further series are dropped, and the request gets 400. 0 means unlimited.',
    ),
  max_series_per_tenant: rate()
    .default(0)
    .describe('The same for all series of a tenant, including those without a cluster.'),
  max_tenants: rate()
    .default(10_000)
    .describe(
      'Maximum active tenants per instance, not counting tenants named in this section. Further tenants get 503. A tenant is active until it has been silent for an hour. 0 means unlimited.',
    ),
  relabel_configs: relabelConfigs.describe(
    'Relabeling rules for incoming series, as in Prometheus. They see the cluster and replica labels. What they drop never reaches the log.',
  ),
  otlp: otlpSection,
  overrides: z
    .array(
      z.strictObject({
        tenant: z.string().min(1).describe('Tenant that these limits apply to.'),
        max_samples: count().optional().describe('Overrides ingest.max_samples.'),
        max_labels: count().optional().describe('Overrides ingest.max_labels.'),
        max_label_name_length: size({ min: '1B' }).optional().describe('Overrides ingest.max_label_name_length.'),
        max_label_value_length: size({ min: '1B' }).optional().describe('Overrides ingest.max_label_value_length.'),
        max_samples_per_second: rate().optional().describe('Overrides ingest.max_samples_per_second.'),
        max_series_per_cluster: rate().optional().describe('Overrides ingest.max_series_per_cluster.'),
        max_series_per_tenant: rate().optional().describe('Overrides ingest.max_series_per_tenant.'),
        relabel_configs: relabelConfigs.describe('Rules that follow ingest.relabel_configs for this tenant.'),
      }),
    )
    .default([])
    .describe('Per-tenant limits.'),
});

export type IngestConfig = ConfigOf<typeof ingestSection>;

export function limitSettings(config: IngestConfig): LimitSettings {
  const general = { ...resolveLimits(config), relabeling: relabelingOf(config.relabel_configs) };
  const limitsOf = (override: IngestConfig['overrides'][number]): TenantLimits => {
    const own = override.relabel_configs;
    const relabeling = own.length === 0 ? general.relabeling : relabelingOf([...config.relabel_configs, ...own]);
    return { ...resolveLimits(config, override), relabeling };
  };
  return {
    general,
    maxTenants: config.max_tenants,
    namedTenants: new Set([
      config.default_tenant,
      ...[...config.overrides, ...config.credentials].flatMap(({ tenant }) => tenant ?? []),
    ]),
    tenants: new Map(config.overrides.map((override) => [override.tenant, limitsOf(override)])),
  };
}

function resolveLimits(general: IngestConfig, override: Partial<IngestConfig['overrides'][number]> = {}): TenantLimits {
  const perCluster = override.max_series_per_cluster ?? general.max_series_per_cluster;
  const perTenant = override.max_series_per_tenant ?? general.max_series_per_tenant;
  const maxSamples = override.max_samples ?? general.max_samples;
  return {
    seriesCaps: perCluster + perTenant === 0 ? undefined : { perCluster, perTenant },
    maxSamples: maxSamples ?? MAX_SAMPLES,
    maxPoints: maxSamples ?? MAX_POINTS,
    maxLabels: override.max_labels ?? general.max_labels,
    maxNameBytes: override.max_label_name_length ?? general.max_label_name_length,
    maxValueBytes: override.max_label_value_length ?? general.max_label_value_length,
    maxExpandedBytes: MAX_EXPANSION * Math.max(general.max_decoded_size, DECODED_BYTES),
    samplesPerSecond: override.max_samples_per_second ?? general.max_samples_per_second,
  };
}
