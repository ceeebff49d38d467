import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { acquireKafka, type Kafka, kafka, type KafkaApi, KafkaProxy, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Brokers, parseAddress } from '../../src/kafka/cluster/brokers.ts';
import { type KafkaLogOptions, openKafkaLog } from '../../src/kafka/index.ts';
import { fetchMetadata } from '../../src/kafka/wire/metadata.ts';
import type { Claim, Log } from '../../src/log.ts';
import { append, copyTopics, PARTITIONS, values } from './support/copy-topics.ts';

const describeWith = await requires(kafka);

const HOUR_MS = 3_600_000;
/** Brokers allow no longer ones. */
const NO_TIMEOUTS = { timeoutMs: HOUR_MS, sessionTimeoutMs: HOUR_MS / 2, transactionTimeoutMs: HOUR_MS / 4 };
const PLAIN = { mechanism: 'PLAIN', username: 'tandem', password: () => 'horse' } as const;
const THROTTLED = '[446c81dc-9ab3-4d4b-b174-4ecd9baa406c]: Too many connects';

interface Copier {
  /** Appends a record to each partition, and waits until the output equals the input. */
  readonly copies: () => Promise<void>;
  readonly claims: readonly Claim[];
  readonly group: string;
}

describeWith('a client of Kafka', () => {
  let broker: Kafka;
  let direct: Log;
  let proxy: KafkaProxy;
  const opened: Log[] = [];

  beforeAll(async () => {
    broker = await acquireKafka();
    direct = await openKafkaLog({ brokers: broker.brokers, clientId: 'test', timeoutMs: HOUR_MS });
  });
  beforeEach(async () => {
    proxy = await KafkaProxy.start(broker);
  });
  afterEach(async () => {
    await Promise.all(opened.splice(0).map((log) => log.close()));
    await proxy.stop();
  });
  afterAll(async () => {
    await direct.close();
    await broker.stop();
  });

  async function open(options: Partial<KafkaLogOptions> = {}): Promise<Log> {
    const log = await openKafkaLog({ brokers: proxy.brokers, clientId: 'test', ...NO_TIMEOUTS, ...options });
    opened.push(log);
    return log;
  }

  async function startCopier(log: Log): Promise<Copier> {
    const { input, output, group } = await copyTopics(direct, 'connections');
    const claims: Claim[] = [];
    const onClaim = async (claim: Claim): Promise<void> => {
      const { partition, position, signal } = claim;
      claims.push(claim);
      for await (const { records, nextOffset } of log.read({ topic: input, partition, from: position, signal })) {
        const outputs = records.map(({ key, value }) => ({ topic: output, partition, key, value }));
        await claim.commit(nextOffset, outputs);
      }
    };
    await log.join({ group, topics: [input], onClaim });
    let count = 0;
    const copies = async (): Promise<void> => {
      await append(direct, input, PARTITIONS * count++, PARTITIONS);
      for (let partition = 0; partition < PARTITIONS; partition++) {
        await until(async () => (await direct.committed(group, input, partition)) === count, { what: 'a commit' });
        expect(await values(direct, output, partition)).toEqual(await values(direct, input, partition));
      }
    };
    return { copies, claims, group };
  }

  /** Refuses the next logins, and returns a function that counts those that are still to be refused. */
  function throttle(logins: number): () => number {
    let left = logins;
    proxy.refuseLogin = () => (left > 0 && left-- > 0 ? THROTTLED : undefined);
    return () => left;
  }

  test('says which broker has answered a write', async () => {
    const onWritten = jest.fn();
    const { input } = await copyTopics(direct, 'connections');
    await append(await open({ onWritten }), input, 0, 1);
    expect(onWritten).toHaveBeenCalledWith(proxy.brokers[0], expect.any(Number));
  });

  test('sends the offset of a commit beside its records, and commits neither without the other', async () => {
    const copier = await startCopier(await open());
    const answered: KafkaApi[] = [];
    let isHoldingBack = true;
    proxy.onRequest = ({ api, hangUp }) => (api === 'Produce' && isHoldingBack ? hangUp() : undefined);
    proxy.onResponse = ({ api }) => void answered.push(api);
    const copying = copier.copies();
    await until(() => answered.includes('TxnOffsetCommit'), { what: 'an offset' });
    expect(answered).not.toContain('EndTxn');
    isHoldingBack = false;
    await copying;
  });

  test('asks for the offsets of a group’s partitions together', async () => {
    const { copies, claims, group } = await startCopier(await open());
    await copies();
    const log = await open();
    const topic = claims[0]?.topic ?? '';
    await log.committed(group, topic, 0);
    const asked: KafkaApi[] = [];
    proxy.onRequest = ({ api }) => void asked.push(api);
    const offsets = await Promise.all(claims.map(({ partition }) => log.committed(group, topic, partition)));
    expect(offsets).toEqual(claims.map(() => 1));
    expect(asked.filter((api) => api === 'OffsetFetch')).toHaveLength(1);
  });

  test('does not time a request out while the broker works on the one before it', async () => {
    const settings = { clientId: 'test', ssl: null, sasl: null, logger: NO_LOGGER };
    const brokers = new Brokers([], { ...settings, connectTimeoutMs: HOUR_MS, requestTimeoutMs: 1 });
    brokers.replace(new Map([[1, parseAddress(proxy.brokers[0] ?? '')]]));
    try {
      const connection = await brokers.dedicated(1);
      proxy.silence();
      const fields = { groupId: 'any', coordinatorType: 0 } as const;
      const calls = [50, undefined].map((timeoutMs) => connection.call('GroupCoordinator', fields, timeoutMs));
      await expect(Promise.all(calls)).rejects.toThrow('within 50 ms');
    } finally {
      brokers.close();
    }
  });

  describe('whose login is throttled', () => {
    test.each(['PLAIN', 'OAUTHBEARER'])('opens, says why it waits, and goes on later (%s)', async (mechanism) => {
      const tokens = { name: 'the test', token: () => Promise.resolve('abc'), rejected: jest.fn() };
      const onLastingError = jest.fn();
      throttle(Infinity);
      const sasl = mechanism === 'PLAIN' ? PLAIN : ({ mechanism: 'OAUTHBEARER', tokens } as const);
      const log = await open({ sasl, onLastingError });
      await expect(log.ping()).rejects.toMatchObject({ retryable: true, message: expect.stringContaining(THROTTLED) });
      throttle(1);
      await (await startCopier(log)).copies();
      expect(tokens.rejected).not.toHaveBeenCalled();
      expect(onLastingError).not.toHaveBeenCalled();
    });

    test.each(['ApiVersions', 'SaslHandshake', 'SaslAuthenticate'])('opens if %s is hung up on', async (api) => {
      proxy.onRequest = (request) => (request.api === api ? request.hangUp() : undefined);
      await expect((await open({ sasl: PLAIN })).ping()).rejects.toMatchObject({ retryable: true });
    });

    test('does not log in again for each call', async () => {
      const left = throttle(100);
      const log = await open({ sasl: PLAIN });
      for (let call = 0; call < 50; call++) await log.ping().catch(() => undefined);
      expect(100 - left()).toBeLessThan(10);
    });

    test('keeps its claims if the renewal of a session is refused during a commit', async () => {
      let isRefusing = false;
      // Each request then needs a renewal.
      proxy.sessionMs = 1;
      const copier = await startCopier(await open({ sasl: PLAIN }));
      await copier.copies();
      let refusals = 0;
      proxy.refuseLogin = () => (isRefusing && ++refusals > 0 ? THROTTLED : undefined);
      proxy.onResponse = ({ api }) => {
        if (api === 'AddOffsetsToTxn' && refusals === 0) isRefusing = true;
      };
      const copying = copier.copies();
      await until(() => refusals >= 2, { what: 'refused logins' });
      isRefusing = false;
      await copying;
      expect(copier.claims).toHaveLength(PARTITIONS);
    });
  });

  describe('whose connections are all cut', () => {
    /** Cuts at a request or response of this kind, after skipping some. */
    function cutAt(hook: 'onRequest' | 'onResponse', api: KafkaApi, skipped = 0): () => boolean {
      let seen = 0;
      proxy[hook] = (request) => {
        if (request.api === api && seen++ === skipped) proxy.cut();
      };
      return () => seen > skipped;
    }

    // The first JoinGroup only asks for a member id.
    test.each([
      ['onRequest', 'JoinGroup', 1],
      ['onResponse', 'JoinGroup', 1],
      ['onRequest', 'SyncGroup', 0],
      ['onResponse', 'SyncGroup', 0],
      ['onResponse', 'InitProducerId', 0],
    ] as const)('while it joins waits for no timeout (%s %s)', async (hook, api, skipped) => {
      const hasCut = cutAt(hook, api, skipped);
      await (await startCopier(await open())).copies();
      expect(hasCut()).toBe(true);
    });

    test('at any step of a commit waits for no timeout, and copies each record once', async () => {
      const copier = await startCopier(await open());
      for (const api of ['AddPartitionsToTxn', 'Produce', 'AddOffsetsToTxn', 'TxnOffsetCommit', 'EndTxn'] as const) {
        for (const hook of ['onRequest', 'onResponse'] as const) {
          const hasCut = cutAt(hook, api);
          await copier.copies();
          expect(await until(hasCut, { what: `a cut at ${api}` })).toBe(true);
        }
      }
      await copier.copies();
    });

    test('without a word gives up the idle ones at the first timeout', async () => {
      const settings = { clientId: 'test', ssl: null, sasl: null, logger: NO_LOGGER };
      const brokers = new Brokers([], { ...settings, connectTimeoutMs: HOUR_MS, requestTimeoutMs: HOUR_MS });
      brokers.replace(new Map([[1, parseAddress(proxy.brokers[0] ?? '')]]));
      try {
        const [first, idle, busy] = await Promise.all([1, 2, 3].map(() => brokers.dedicated(1)));
        await brokers.connection(1, 'shared');
        proxy.silence();
        const fields = { groupId: 'any', coordinatorType: 0 } as const;
        void busy?.call('GroupCoordinator', fields).catch(() => undefined);
        await expect(first?.call('GroupCoordinator', fields, 1)).rejects.toThrow('no answer');
        expect({ idle: idle?.alive, busy: busy?.alive }).toEqual({ idle: false, busy: true });
        expect((await fetchMetadata(await brokers.connection(1, 'shared'), [])).brokers.size).toBe(1);
      } finally {
        brokers.close();
      }
    });
  });
});
