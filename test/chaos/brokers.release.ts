import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import type { Log } from '@tandem/log';
import { openKafkaLog } from '@tandem/log/kafka';
import { KafkaCluster, kafkaProcess, redisServer, testSeed, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { cleanUpOpenRuns } from '../harness/stage/cleanup.ts';
import { rounds, RUN_TIMEOUT_MS } from './run.ts';
import { type BrokerFailure, expectToSurviveBrokers } from './scenarios/broker-failures.ts';
import { expectToMove } from './scenarios/move-to-kafka.ts';

/** A removal is a kill without a return. The next seed swaps who gets which. */
const [KILLED, REMOVED] =
  testSeed() % 2 === 1 ? (['a broker', 'the controller'] as const) : (['the controller', 'a broker'] as const);

const ROUND: readonly BrokerFailure[] = [
  ['a broker', 'is paused'],
  ['the controller', 'is paused'],
  [KILLED, 'is killed'],
];

const describeWith = await requires(kafkaProcess, redisServer);

describeWith('a cluster of three brokers', () => {
  let cluster: KafkaCluster;
  beforeAll(async () => {
    cluster = await KafkaCluster.start();
  }, RUN_TIMEOUT_MS);
  afterEach(cleanUpOpenRuns);
  afterAll(() => cluster.stop());

  test(
    'a former leader that wakes up misleads neither a reader nor a barrier',
    async () => {
      const topic = 'moving';
      const open = (): Promise<Log> => openKafkaLog({ brokers: cluster.brokers, clientId: 'test', timeoutMs: 60_000 });
      const [writer, reader] = await Promise.all([open(), open()]);
      const append = (length: number): Promise<unknown> =>
        writer.append(Array.from({ length }, () => ({ topic, partition: 0, key: null, value: Buffer.from('x') })));
      try {
        await writer.createTopics([
          { name: topic, partitions: 1, replicationFactor: 3, policy: 'delete', maxRecordBytes: 10_000 },
        ]);
        await append(10);
        await until(async () => (await reader.bounds(topic, 0)).end === 10, { what: 'the first records' });
        const former = await cluster.leaderOf(topic);
        former.pause();
        await append(50);
        const bounds = reader.bounds(topic, 0);
        const offsets: number[] = [];
        former.resume();
        for await (const { records } of reader.read({ topic, partition: 0, from: 50, until: 53 }))
          offsets.push(...records.map(({ offset }) => offset));
        expect(offsets).toEqual([50, 51, 52]);
        expect(await bounds).toMatchObject({ start: 0, end: 60 });
        await cluster.untilInSync();
      } finally {
        await Promise.all([writer.close(), reader.close()]);
      }
    },
    RUN_TIMEOUT_MS,
  );

  test(
    'an embedded Tandem moves here while its store is down: no sample is lost, and nobody is paged again',
    () => expectToMove(cluster.brokers),
    RUN_TIMEOUT_MS,
  );

  // It removes a broker for good, so it comes last.
  test(
    'brokers and controllers fail in every way: no sample is lost, no offset moves back, one request repeats at most',
    async () => {
      const failures: BrokerFailure[] = [
        ...Array.from({ length: rounds() }, () => ROUND).flat(),
        [REMOVED, 'is removed'],
      ];
      const { repeatedRequests } = await expectToSurviveBrokers(cluster, failures, {
        size: { ingest: 2, dedup: 2, forward: 2 },
        clusters: ['c0', 'c1'],
      });
      expect(repeatedRequests).toBeLessThanOrEqual(1);
    },
    RUN_TIMEOUT_MS,
  );
});
