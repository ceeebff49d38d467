import { type ConfigOf, secretUrl } from '@tandem/runtime/config';
import { brokerList, type KafkaAccess, saslSection, tlsSection } from '@tandem/runtime/connection-config';
import { httpKeys, httpRules } from '@tandem/runtime/http-config';
import { z } from 'zod';

const schemaRegistry = z
  .strictObject({
    url: secretUrl(['http', 'https']).describe('Base URL of a registry with Confluent’s API.'),
    subject: z.string().min(1).optional().describe('Subject of the schema. Defaults to the topic with -value.'),
    ...httpKeys,
  })
  .check(...httpRules);

/** The keys of a target that is a Kafka topic. It is lazy, because building its schema would slow every start. */
export const kafkaSection = z.lazy(() =>
  z
    .strictObject({
      topic: z
        .string()
        .regex(/^(?!\.\.?$)[\w.-]{1,249}$/u, 'expected one topic’s name: letters, digits, dots, underscores and dashes')
        .describe('Topic that gets the samples, in place of a url. It must exist.'),
      format: z
        .enum(['json', 'avro', 'remote_write'])
        .default('json')
        .describe('json and avro have a record for each sample, and remote_write one for each request.'),
      compression: z
        .enum(['snappy', 'zstd', 'gzip', 'none'])
        .optional()
        .describe('Codec of the batches. Defaults to snappy, and to none for remote_write, whose records are snappy.'),
      brokers: brokerList
        .default([])
        .describe(
          'Bootstrap brokers, as host:port. Defaults to those of the log, with its tls and sasl unless set here.',
        ),
      client_id: z.string().min(1).default('tandem-forward').describe('Client ID sent to the brokers.'),
      tls: tlsSection,
      sasl: saslSection,
      schema_registry: schemaRegistry.optional(),
    })
    .refine(({ format, schema_registry: registry }) => (format === 'avro') === (registry !== undefined), {
      path: ['schema_registry'],
      error: 'expected schema_registry with the format avro, and only with that',
    }),
);

export type KafkaConfig = ConfigOf<typeof kafkaSection>;
export type RegistryConfig = NonNullable<KafkaConfig['schema_registry']>;

type TransportKeys = Readonly<Record<string, unknown>> & { readonly kafka?: KafkaConfig | undefined };

/** The keys of HTTP that have no default. */
const HTTP_ONLY = Object.keys(httpKeys).filter((key) => !/timeout|^headers$|^follow_redirects$/u.test(key));

/** Refuses a target without exactly one of `url` and `kafka`, and the keys that would do nothing for a topic. */
export function checkTransportKeys(target: TransportKeys, context: z.RefinementCtx): void {
  const refuse = (key: string, message: string): void => context.addIssue({ code: 'custom', path: [key], message });
  const { kafka, url, headers } = target;
  if (kafka === undefined) {
    if (url === undefined) refuse('url', 'is required, unless kafka names a topic');
    return;
  }
  if (url !== undefined) refuse('url', 'expected only one of url and kafka');
  const given = HTTP_ONLY.filter((key) => target[key] !== undefined && target[key] !== false);
  for (const key of Object.keys(headers ?? {}).length > 0 ? ['headers', ...given] : given)
    refuse(key, 'is only for a url: a topic has kafka.tls, kafka.sasl and kafka.schema_registry');
  if (target['compression'] !== 'snappy') refuse('compression', 'is only for a url: a topic has kafka.compression');
  if (kafka.format !== 'remote_write' && target['protobuf_message'] === 'io.prometheus.write.v2.Request')
    refuse('protobuf_message', 'is only for a url and the format remote_write');
}

/** Returns how to get to a topic's brokers. The log's credentials never go to other brokers than the log's. */
export function accessOf(kafka: KafkaConfig, log: KafkaAccess | undefined): KafkaAccess {
  if (kafka.brokers.length > 0 || log === undefined) return kafka;
  return {
    brokers: log.brokers,
    client_id: kafka.client_id,
    tls: kafka.tls.enabled ? kafka.tls : log.tls,
    sasl: kafka.sasl.mechanism === undefined ? log.sasl : kafka.sasl,
  };
}
