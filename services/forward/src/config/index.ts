import { type ConfigOf, duration, ignored, secretUrl, section } from '@tandem/runtime/config';
import { z } from 'zod';

import { httpKeys, httpRules } from '@tandem/runtime/http-config';
import { aggregateKeys, checkAggregateKeys } from './aggregate.ts';
import { checkTransportKeys, kafkaSection } from './kafka.ts';
import { queueSection } from './queue.ts';
import { relabelConfigs } from '@tandem/remote-write/relabel-config';
import { startFrom } from './start-from.ts';
import { checkTenantKeys, tenantKeys } from './tenants.ts';

const target = z
  .strictObject({
    name: z
      .string()
      .regex(/^[a-z0-9][a-z0-9_-]{0,62}$/, 'expected lower-case letters, digits, _ and -')
      .default('default')
      .describe('Name in metrics and commands. A store keeps its position if either its name or its URL changes.'),
    url: secretUrl(['http', 'https'])
      .optional()
      .describe(
        'Remote-write URL, for example http://victoria:8428/api/v1/write. {tenant} in it stands for the tenant.',
      ),
    kafka: kafkaSection.optional(),
    start_from: startFrom,
    protobuf_message: z
      .enum(['prometheus.WriteRequest', 'io.prometheus.write.v2.Request'])
      .optional()
      .describe(
        'Remote write 1.0 or 2.0 for all samples. By default, a store that takes 2.0 gets it where 1.0 would lose something.',
      ),
    compression: z
      .enum(['snappy', 'zstd', 'compact'])
      .default('snappy')
      .describe('zstd saves traffic to VictoriaMetrics, and compact to another Tandem. Both fall back to snappy.'),
    ...tenantKeys,
    ...aggregateKeys,
    write_relabel_configs: relabelConfigs,
    queue_config: queueSection,
    metadata_config: section({
      send: z.boolean().default(true).describe('Whether to send the type, help and unit of metrics.'),
      send_interval: duration().default(60_000).describe('Interval at which metadata is repeated to a 1.0 store.'),
      max_samples_per_send: z.int().min(1).default(2000).describe('Maximum number of metadata entries per request.'),
    }).describe('Metric metadata in 1.0. It is always part of 2.0.'),
    send_exemplars: z.boolean().default(true).describe('Whether to send exemplars.'),
    send_native_histograms: z
      .boolean()
      .default(true)
      .describe('Whether to send native histograms in 1.0. They are always part of 2.0.'),
    max_retry_after: duration({ max: '1h' })
      .default(300_000)
      .describe('Longest wait that a Retry-After header can cause.'),
    max_lead: duration()
      .default(600_000)
      .describe('How far a partition may get ahead of the others in sample time while catching up. 0s is no limit.'),
    ...httpKeys,
    failed_request_logging: ignored('refused requests are kept, and "tandem rejects show" prints them'),
  })
  .check(...httpRules)
  .superRefine(checkTransportKeys)
  .superRefine(checkTenantKeys)
  .superRefine(checkAggregateKeys);

/** Keys of `forward` in the configuration. */
export const forwardSection = section({
  targets: z
    .array(target)
    .default([])
    .describe('Remote-write stores and Kafka topics that receive the deduplicated samples.')
    .refine((targets) => new Set(targets.map(({ name }) => name)).size === targets.length, {
      error: 'expected a different name for each store',
    }),
  commit_interval: duration({ min: '50ms', max: '1m' })
    .default(1000)
    .describe('Interval between offset commits while there is nothing to send. Deliveries are committed at once.'),
});

export type ForwardConfig = ConfigOf<typeof forwardSection>;
/** One of `forward.targets`. */
export type TargetConfig = ForwardConfig['targets'][number];
