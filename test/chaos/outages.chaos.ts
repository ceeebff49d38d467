import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import {
  kafkaProcess,
  type KafkaProcess,
  redisCommand,
  redisServer,
  type RedisServer,
  startKafka,
  startRedisServer,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { endOpenRuns } from './ending.ts';
import { withRun } from './run.ts';
import { expectFailoversAmid, expectFillsAmidKills } from './scenario/expectations.ts';
import { brokerRestart, leaseStoreLoss } from './scenario/failover-amid.ts';
import { restartLeaseStore } from './scenario/outages.ts';
import { rollUpAmidOutages } from './scenario/roll-ups.ts';
import { RUN_TIMEOUT_MS } from './scenario/rounds.ts';
import { KafkaAndRedis } from './stage/backend.ts';

const SIZE = { ingest: 2, dedup: 1, forward: 1 };
const CLUSTERS = ['c0', 'c1'];
/** One a second, from the first one to behind the last change. */
const EVALUATIONS = 15;

const describeWith = await requires(kafkaProcess, redisServer);

describeWith('services in processes of their own, on a Kafka and a Redis that fail', () => {
  let broker: KafkaProcess;
  let redis: RedisServer;
  let source: KafkaAndRedis;
  beforeAll(async () => {
    [broker, redis] = await Promise.all([startKafka(), startRedisServer({ name: 'chaos-redis' })]);
    source = new KafkaAndRedis(broker, { url: `redis://127.0.0.1:${redis.port}`, close: () => redis.close() });
  });
  afterEach(endOpenRuns);
  afterAll(() => source.stop());

  test(
    'the broker is killed and comes back, instances of rollup join, and one is killed: nothing is lost or there twice, every evaluation of every rule is recorded once, with its value',
    async () => {
      const options = { title: 'broker', source, size: { ...SIZE, rollup: 1 }, clusters: CLUSTERS };
      const { findings, evaluations } = await withRun(options, (run) => rollUpAmidOutages(run, broker));
      expect(findings).toEqual([]);
      expect(evaluations).toBeGreaterThan(EVALUATIONS);
    },
    RUN_TIMEOUT_MS,
  );

  test(
    'Redis is killed, and emptied: the stream goes on, the leases are there again',
    async () => {
      const options = { title: 'leases', source, size: SIZE, clusters: CLUSTERS };
      const { findings } = await withRun(options, async (run) => {
        const leases = source.openLeases(run.backend);
        await restartLeaseStore(run, redis, leases).finally(() => leases.close());
      });
      expect(findings).toEqual([]);
    },
    RUN_TIMEOUT_MS,
  );

  test(
    'the broker is killed again and again while a replica fails over: no sample lost, none twice',
    async () => {
      const options = { title: 'broker in failovers', source, size: SIZE, clusters: ['c0'] };
      await expectFailoversAmid(options, brokerRestart(broker));
    },
    RUN_TIMEOUT_MS,
  );

  test(
    'Redis is killed and emptied again and again while replicas fail over: no sample lost, none twice',
    async () => {
      const options = { title: 'leases in failovers', source, size: SIZE, clusters: CLUSTERS };
      await expectFailoversAmid(options, leaseStoreLoss(redis));
    },
    RUN_TIMEOUT_MS,
  );

  test(
    'dedup is killed and Redis emptied again and again while targets are filled and a living replica is succeeded: no scrape missing, none twice',
    () => expectFillsAmidKills(source, () => redisCommand(redis.address, 'FLUSHALL')),
    RUN_TIMEOUT_MS,
  );
});
