import { connect } from 'node:net';

import { afterAll, afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import {
  delay,
  KAFKA_VERSIONS,
  type KafkaProcess,
  kafkaProcess,
  type KafkaSecurity,
  type SecuredListener,
  startKafka,
  testCases,
  unsignedToken,
  until,
  untilPasses,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { parseAddress } from '../../src/kafka/cluster/brokers.ts';
import { KafkaLog, type KafkaLogOptions, openKafkaLog } from '../../src/kafka/index.ts';
import { BrokerConnection } from '../../src/kafka/wire/connection.ts';
import { asLogError } from '../../src/kafka/wire/errors.ts';
import { fetchMetadata } from '../../src/kafka/wire/metadata.ts';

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
    options: ({ sasl }) => (sasl === undefined ? {} : { sasl: { ...sasl, password: () => WRONG_PASSWORD } }),
    message: /authenticat/i,
  },
  {
    what: 'an untrusted certificate',
    applies: ({ tls }) => tls !== undefined,
    options: ({ tls }) => ({ tls: () => ({ cert: tls?.cert ?? '', key: tls?.key ?? '' }) }),
    message: /certificate/,
  },
  {
    what: 'a client without a certificate',
    applies: ({ tls }) => tls === 'mutual',
    options: ({ tls }) => ({ tls: () => ({ ca: tls?.ca ?? '' }) }),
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
  describe.each(testCases(1, KAFKA_VERSIONS))('of Kafka %s', (version) => {
    let broker: KafkaProcess;
    beforeAll(async () => {
      broker = await startKafka({ version, security: [...SECURITIES, { sasl: 'OAUTHBEARER' }] });
    });
    afterAll(async () => broker.stop());

    describe('with OAUTHBEARER', () => {
      const HOUR_MS = 3_600_000;
      const SHORT_MS = 2000;
      const rejected: string[] = [];
      let connection: BrokerConnection | undefined;
      let sent: () => string;
      afterEach(() => connection?.close());

      /** Opens a single connection, so that reconnecting cannot hide a failed renewal. */
      async function logIn(
        token: () => string | Promise<string>,
        { listener = -1, timeoutMs = 30_000 } = {},
      ): Promise<BrokerConnection> {
        const tokens = {
          name: 'the test',
          token: async () => token(),
          rejected: (value: string) => rejected.push(value),
        };
        connection = await BrokerConnection.open(parseAddress(broker.secured.at(listener)?.brokers[0] ?? ''), {
          clientId: 'test',
          ssl: null,
          sasl: { mechanism: 'OAUTHBEARER', tokens, extensions: { logicalCluster: 'lkc-1', identityPoolId: 'pool-2' } },
          connectTimeoutMs: timeoutMs,
          requestTimeoutMs: timeoutMs,
          logger: recorder().logger,
          sockets: ({ host, port, onConnect }) => {
            const socket = connect(port, host, onConnect);
            const write = jest.spyOn(socket, 'write');
            sent = () => write.mock.calls.map(([chunk]) => String(chunk)).join('');
            return socket;
          },
        }).catch((error: unknown) => {
          throw asLogError(error, 'log in');
        });
        return connection;
      }

      /** Returns a connection of the user `a` whose session has expired. */
      async function expiredSession(nextToken: () => string): Promise<BrokerConnection> {
        let token = (): string => unsignedToken('a', SHORT_MS);
        // On a busy machine the token can expire before the broker sees it.
        const opened = await until(() => logIn(() => token()), { what: 'a login' });
        token = nextToken;
        await delay(SHORT_MS);
        return opened;
      }

      test('accepts a token with extensions', async () => {
        await fetchMetadata(await logIn(() => unsignedToken('a', HOUR_MS)), []);
        expect(sent()).toContain('\u0001logicalCluster=lkc-1\u0001identityPoolId=pool-2\u0001\u0001');
      });

      test('renews an expired session once, on the same connection', async () => {
        const next = jest.fn(() => unsignedToken('a', HOUR_MS));
        const opened = await expiredSession(next);
        await Promise.all([fetchMetadata(opened, []), fetchMetadata(opened, [])]);
        expect(next).toHaveBeenCalledTimes(1);
      });

      test('treats a change of principal as a lost connection', async () => {
        const opened = await expiredSession(() => unsignedToken('b', HOUR_MS));
        await expect(fetchMetadata(opened, [])).rejects.toMatchObject({ name: 'ConnectionLostError' });
        expect(opened.alive).toBe(false);
      });

      test.each([
        ['an expired token', unsignedToken('a', -HOUR_MS), 'invalid_token'],
        ['a malformed token', 'not{a}token', 'invalid credentials'],
      ])('rejects %s with a clear error', async (_what, token, reason) => {
        const opening = logIn(() => token);
        await expect(opening).rejects.toMatchObject({ reason: 'misconfigured' });
        await expect(opening).rejects.toThrow(new RegExp(`the broker rejected the token from the test: .*${reason}`));
        await expect(opening).rejects.not.toThrow(token);
        expect(rejected).toContain(token);
      });

      test('rejects text around the token', async () => {
        await expect(logIn(() => 'Bearer abc')).rejects.toThrow('the test: expected only a token');
      });

      test('reports a listener with another mechanism as misconfigured', async () => {
        const listener = SECURITIES.findIndex(({ tls }) => tls === undefined);
        await expect(logIn(() => 'abc', { listener })).rejects.toMatchObject({ reason: 'misconfigured' });
      });

      test('treats a hung token source as an outage', async () => {
        const opening = logIn(() => new Promise(() => undefined), { timeoutMs: 10 });
        await expect(opening).rejects.toMatchObject({
          reason: 'unavailable',
          message: 'cannot log in: the test: no token within 10 ms',
        });
      });
    });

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
          ...(tls === undefined ? {} : { tls: () => tls }),
          ...(sasl === undefined ? {} : { sasl: { ...sasl, password: () => sasl.password } }),
          ...more,
        };
      }

      test('accepts and stores appends', async () => {
        const { logger, text } = recorder();
        const log = await openKafkaLog(options({ logger }));
        try {
          await log.createTopics([{ name: topic, partitions: 1, policy: 'delete', maxRecordBytes: 1000 }]);
          await log.append([{ topic, partition: 0, key: null, value: Buffer.from('x') }]);
          expect(await log.bounds(topic, 0)).toMatchObject({ start: 0, end: 1 });
        } finally {
          await log.close();
        }
        expect(text()).not.toContain(listener().sasl?.password ?? 'no password');
      });

      test('asks for its certificates and its password at each new connection', async () => {
        const { tls, sasl } = listener();
        let isRenewed = false;
        const log = new KafkaLog(
          options({
            ...(tls && { tls: () => (isRenewed ? tls : {}) }),
            ...(sasl && { sasl: { ...sasl, password: () => (isRenewed ? sasl.password : WRONG_PASSWORD) } }),
          }),
        );
        try {
          await expect(log.ping()).rejects.toMatchObject({ reason: 'misconfigured' });
          isRenewed = true;
          await untilPasses('a login', () => log.ping());
        } finally {
          await log.close();
        }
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
