import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { acquireKafka, kafka, type Kafka, settlesWithin, uniquePrefix } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Brokers } from '../../../src/kafka/cluster/brokers.ts';
import { openKafkaLog } from '../../../src/kafka/index.ts';
import { type Address, BrokerConnection } from '../../../src/kafka/wire/connection.ts';
import { fetchMetadata } from '../../../src/kafka/wire/metadata.ts';

const describeWith = await requires(kafka);
const SETTINGS = {
  clientId: 'test',
  ssl: null,
  sasl: null,
  connectTimeoutMs: 60_000,
  requestTimeoutMs: 60_000,
  logger: NO_LOGGER,
};

describeWith('Brokers', () => {
  let shared: Kafka;
  let live: Address;
  beforeAll(async () => {
    shared = await acquireKafka();
    const { hostname, port } = new URL(`kafka://${String(shared.brokers[0])}`);
    live = { host: hostname, port: Number(port) };
  });
  afterAll(() => shared.stop());

  test('skips a hung broker and forgets it once it leaves the metadata', async () => {
    const silent = createServer().listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const accepted = new Promise<{ destroy(): void }>((resolve) => silent.once('connection', resolve));
    const brokers = new Brokers([], SETTINGS);
    brokers.replace(
      new Map([
        [9, { host: '127.0.0.1', port: (silent.address() as AddressInfo).port }],
        [1, live],
      ]),
    );
    const asking = brokers.askAny((broker) => fetchMetadata(broker, []));
    try {
      expect(await settlesWithin(30_000, asking)).toBe(true);
      brokers.replace((await asking).brokers);
      expect(brokers.nodeIds).not.toContain(9);
    } finally {
      brokers.close();
      (await accepted).destroy();
      silent.close();
    }
  });

  test('decodes metadata versions with and without leader epochs', async () => {
    const topic = `${uniquePrefix('epochs')}topic`;
    const log = await openKafkaLog({ brokers: shared.brokers, clientId: 'test', timeoutMs: 60_000 });
    await log
      .createTopics([{ name: topic, partitions: 1, policy: 'delete', maxRecordBytes: 1000 }])
      .finally(() => log.close());
    const connection = await BrokerConnection.open(live, SETTINGS);
    const asked = [5, 6, 7].map((version) =>
      fetchMetadata({ version: () => version, send: (request) => connection.send(request) }, [topic]),
    );
    const answers = await Promise.all(asked).finally(() => connection.close());
    expect(answers.map(({ topics }) => topics[0]?.partitions[0]?.epoch)).toEqual([-1, -1, 0]);
  });
});
