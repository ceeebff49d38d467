import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import {
  KAFKA_VERSIONS,
  type KafkaProcess,
  kafkaProcess,
  type KafkaSecurity,
  type SecuredListener,
  startKafka,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { type KafkaLogOptions, openKafkaLog } from '../../src/kafka/index.ts';

const describeWith = await requires(kafkaProcess);

const LISTENERS: readonly [string, KafkaSecurity][] = [
  ['TLS', { tls: 'server' }],
  ['TLS with client certificates', { tls: 'mutual' }],
  ['SASL PLAIN over TLS', { tls: 'server', sasl: 'PLAIN' }],
  ['SCRAM-SHA-256', { sasl: 'SCRAM-SHA-256' }],
  ['SCRAM-SHA-512 over TLS with client certificates', { tls: 'mutual', sasl: 'SCRAM-SHA-512' }],
];
const SECURITIES = LISTENERS.map(([, security]) => security);

const WRONG_PASSWORD = 'wrong-horse';

interface BadCredentials {
  readonly what: string;
  readonly applies: (security: KafkaSecurity) => boolean;
  readonly options: (secured: SecuredListener) => Partial<KafkaLogOptions>;
  readonly message: RegExp;
}

const BAD_CREDENTIALS: readonly BadCredentials[] = [
  {
    what: 'a wrong password',
    applies: ({ sasl }) => sasl !== undefined,
    options: ({ sasl }) => (sasl === undefined ? {} : { sasl: { ...sasl, password: WRONG_PASSWORD } }),
    message: /authenticat/i,
  },
  {
    what: 'an untrusted certificate',
    applies: ({ tls }) => tls !== undefined,
    options: ({ tls }) => ({ tls: { cert: tls?.cert ?? '', key: tls?.key ?? '' } }),
    message: /certificate/,
  },
  {
    what: 'a client without a certificate',
    applies: ({ tls }) => tls === 'mutual',
    options: ({ tls }) => ({ tls: { ca: tls?.ca ?? '' } }),
    message: /certificate|alert/i,
  },
];

/** A logger that records its output. */
function recorder(): { readonly text: () => string; readonly logger: NonNullable<KafkaLogOptions['logger']> } {
  const lines: string[] = [];
  const keep = (fields: object, message: string): number => lines.push(`${message} ${JSON.stringify(fields)}`);
  return { text: () => lines.join('\n'), logger: { debug: keep, info: keep, warn: keep, error: keep } };
}

describeWith('a secured listener', () => {
  describe.each(KAFKA_VERSIONS)('of Kafka %s', (version) => {
    let broker: KafkaProcess;
    beforeAll(async () => {
      broker = await startKafka({ version, security: SECURITIES });
    });
    afterAll(async () => broker.stop());

    describe.each(LISTENERS)('with %s', (_name, security) => {
      const index = SECURITIES.indexOf(security);
      const topic = `secured-${index}`;
      const listener = (): SecuredListener => broker.secured[index] ?? { brokers: [] };

      function options(more: Partial<KafkaLogOptions> = {}): KafkaLogOptions {
        const { brokers, tls, sasl } = listener();
        return {
          brokers,
          clientId: 'test',
          timeoutMs: 30_000,
          ...(tls === undefined ? {} : { tls }),
          ...(sasl === undefined ? {} : { sasl }),
          ...more,
        };
      }

      test('accepts and stores appends', async () => {
        const { logger, text } = recorder();
        const log = await openKafkaLog(options({ logger }));
        try {
          await log.createTopics([{ name: topic, partitions: 1, policy: 'delete', maxRecordBytes: 1000 }]);
          await log.append([{ topic, partition: 0, key: null, value: Buffer.from('x') }]);
          expect(await log.bounds(topic, 0)).toEqual({ start: 0, end: 1 });
        } finally {
          await log.close();
        }
        expect(text()).not.toContain(listener().sasl?.password ?? 'no password');
      });

      test.each(BAD_CREDENTIALS.filter((one) => one.applies(security)))(
        'rejects $what with a clear error',
        async (wrong) => {
          const { logger, text } = recorder();
          const opening = openKafkaLog(options({ logger, ...wrong.options(listener()) }));
          await expect(opening).rejects.toMatchObject({ name: 'LogError', reason: 'misconfigured' });
          await expect(opening).rejects.toThrow(wrong.message);
          await expect(opening).rejects.not.toThrow(WRONG_PASSWORD);
          expect(text()).not.toContain(WRONG_PASSWORD);
        },
      );
    });
  });
});
