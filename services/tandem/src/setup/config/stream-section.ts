import { MAX_SHARDS } from '@tandem/prometheus/series';
import { derived, duration, section, size } from '@tandem/runtime/config';
import { brokerList, saslSection, tlsSection } from '@tandem/runtime/connection-config';
import { z } from 'zod';

const spreadCluster = z.strictObject({
  tenant: z.string().min(1).default('anonymous').describe('Tenant of the cluster.'),
  cluster: z.string().min(1).describe('Value of the cluster label.'),
  shards: z
    .int()
    .min(1)
    .max(MAX_SHARDS)
    .refine((shards) => (shards & (shards - 1)) === 0, 'expected a power of two')
    .describe('Number of shards for the cluster’s series, a power of two. 1 disables spreading.'),
  by: z
    .enum(['target', 'series'])
    .default('target')
    .describe(
      'What is hashed into the shards. `series` also divides a target that is too big for one partition, but can mix its replicas. A log that an earlier version has created stays with `series` until `tandem topics renew`.',
    ),
});

/** `stream.spread` lists the clusters that are too big for one partition. */
const spreadList = z
  .array(spreadCluster)
  .superRefine((list, context) => {
    const seen = new Set<string>();
    for (const [index, { tenant, cluster }] of list.entries()) {
      const name = JSON.stringify([tenant, cluster]);
      if (seen.has(name)) {
        context.addIssue({ code: 'custom', path: [index, 'cluster'], message: `${cluster} is listed twice` });
      }
      seen.add(name);
    }
  })
  .default([])
  .describe(
    'Clusters that are too big for one partition. Their targets are spread over shards that share one election. Ingest and dedup need the same list. Run `tandem topics renew` to apply a change.',
  );

const kafkaSection = section({
  brokers: brokerList.default([]).describe('Bootstrap brokers, as host:port.'),
  topic_prefix: z
    .string()
    .regex(/^[a-zA-Z0-9._-]{0,100}$/, 'expected letters, digits, dots, underscores and dashes')
    .default('tandem.')
    .describe('Prefix for all topic and consumer group names.'),
  client_id: z.string().min(1).default('tandem').describe('Client ID sent to the brokers.'),
  replication_factor: z
    .int()
    .min(1)
    .max(32767)
    .optional()
    .describe(
      'Replication factor of new topics. By default it is 3, or the number of brokers if there are fewer, and at least the brokers’ own default.',
    ),
  request_timeout: duration({ min: '1s', max: '2m' })
    .default(10_000)
    .describe('Maximum time that an append waits for the brokers before it fails.'),
  session_timeout: duration({ min: '1s', max: '30m' })
    .default(6000)
    .describe(
      'Time after which the partitions of a crashed instance move to another. If the brokers refuse it, Tandem finds one that they accept.',
    ),
  handover_timeout: duration({ max: '1h' })
    .default(120_000)
    .describe(
      'Longest time that dedup and rollup go on after SIGTERM, while other instances read their partitions’ state. Keep it 30 s below the grace period.',
    ),
  client_rack: z
    .string()
    .max(255)
    .optional()
    .describe(
      'Zone of this instance, as in the brokers’ broker.rack. Samples are then read from a replica in that zone.',
    ),
  tls: tlsSection,
  sasl: saslSection,
});

/** Configures the durable log. */
export const streamSection = section({
  driver: z
    .enum(['embedded', 'kafka'])
    .default('embedded')
    .describe('Log to use. The embedded log keeps its data in storage.path.'),
  partitions: z
    .int()
    .min(1)
    .max(10_000)
    .default(8)
    .describe(
      'Number of partitions for new topics, except the small ones on Kafka. The two topics of rules get at most 8. Startup fails if the topics have never had this number. Use `tandem topics grow` to add partitions.',
    ),
  encoding: z
    .enum(['snappy', 'compact'])
    .default('snappy')
    .describe(
      'How new samples are stored in the log. `compact` takes about a quarter of the bytes of remote write 1.0 for more CPU, and only Tandem can read it.',
    ),
  samples_retention_time: derived(duration({ min: '10m' }), '6h').describe(
    'Time for which delivered samples stay in the log. Undelivered ones stay until there is no room, and on Kafka for at most 28 days or this time.',
  ),
  keep_backlog: derived(z.boolean(), 'true').describe(
    'Set it to false to let undelivered samples expire after the retention time too, as on a Kafka where Tandem may not delete records. On Kafka, `tandem topics apply` changes it.',
  ),
  samples_retention_size: size({ min: '1MiB' })
    .optional()
    .describe(
      'Size per partition above which the oldest samples are deleted, even undelivered ones. By default there is no size limit. On Kafka, `tandem topics apply` changes it.',
    ),
  windows_retention_size: size({ min: '1MiB' })
    .optional()
    .describe(
      'Total size above which the long windows of rules lose their oldest samples. By default only the embedded log limits them.',
    ),
  spread: spreadList,
  kafka: kafkaSection,
})
  .refine(({ driver, kafka }) => driver !== 'kafka' || kafka.brokers.length > 0, {
    path: ['kafka', 'brokers'],
    error: 'expected at least one broker with stream.driver kafka',
  })
  .transform(({ driver, partitions, encoding, samples_retention_time: timeMs, ...rest }) => ({
    // The hash by which instances compare their configurations depends on the order of the keys.
    driver,
    partitions,
    encoding,
    samples_retention_time: timeMs ?? 6 * 3_600_000,
    ...rest,
    keep_backlog: rest.keep_backlog ?? true,
  }));
