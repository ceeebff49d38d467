import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { acquireKafka, type Kafka, kafka, KafkaProxy, Random, testSeed, uniquePrefix } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { KafkaLog } from '../../../src/kafka/kafka-log.ts';
import { readToBarrier } from '../../../src/read.ts';

const describeWith = await requires(kafka);

const NOT_LEADER = 6;
const APPENDS = 40;

describeWith('appends to a broker that is slow to confirm', () => {
  let broker: Kafka;
  let proxy: KafkaProxy;
  let log: KafkaLog;

  beforeAll(async () => {
    broker = await acquireKafka();
  });
  beforeEach(async () => {
    proxy = await KafkaProxy.start(broker);
    log = new KafkaLog({ brokers: proxy.brokers, clientId: 'test', timeoutMs: 600_000 });
  });
  afterEach(async () => {
    await log.close();
    await proxy.stop();
  });
  afterAll(() => broker.stop());

  /** Appends many batches' worth at once, and expects each record once, in order, at the offset that it was given. */
  async function expectAllOnce(maxRecordBytes: number, recordBytes: number): Promise<void> {
    const topic = `${uniquePrefix('in-flight')}records`;
    await log.createTopics([{ name: topic, partitions: 1, policy: 'delete', maxRecordBytes }]);
    const numbers = Array.from({ length: APPENDS }, (_, number) => number);
    const appends = numbers.map((number) =>
      log.append([{ topic, partition: 0, key: null, value: Buffer.alloc(recordBytes, number) }]),
    );
    expect((await Promise.all(appends)).flat().map(({ offset }) => offset)).toEqual(numbers);
    proxy.latencyMs = 0;
    const stored: unknown[] = [];
    const { signal } = new AbortController();
    await readToBarrier(log, { topic, partition: 0, signal }, 0, ({ value }) => stored.push(value?.[0]));
    expect(stored).toEqual(numbers);
  }

  test('are in flight together, up to five', async () => {
    let sent = 0;
    let confirmed = 0;
    let most = 0;
    await log.close();
    log = new KafkaLog({
      brokers: proxy.brokers,
      clientId: 'test',
      timeoutMs: 600_000,
      onRequest: (api) => (most = api === 'Produce' ? Math.max(most, ++sent - confirmed) : most),
      onWritten: () => confirmed++,
    });
    proxy.latencyMs = 200;
    await expectAllOnce(1_048_576, 400_000);
    expect(most).toBe(5);
  });

  test('stay in order and single when connections break and answers are errors', async () => {
    const random = new Random(testSeed());
    const sometimes = (api: string): boolean => api === 'Produce' && random.chance(0.12);
    proxy.latencyMs = 10;
    proxy.onRequest = ({ api, hangUp }) => {
      if (sometimes(api)) hangUp();
    };
    proxy.onResponse = proxy.onRequest;
    proxy.errorFor = (api) => (sometimes(api) ? NOT_LEADER : undefined);
    await expectAllOnce(1_048_576, 400_000);
  });

  test('stay in order and single when the topic takes only smaller batches', async () => {
    proxy.latencyMs = 10;
    await expectAllOnce(150_000, 100_000);
  });
});
