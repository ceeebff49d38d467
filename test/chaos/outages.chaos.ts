import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import {
  kafkaProcess,
  type KafkaProcess,
  redisCommand,
  redisServer,
  type RedisServer,
  startKafka,
  startRedisServer,
  testCases,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { KafkaAndRedis } from '../harness/stage/backend.ts';
import { cleanUpOpenRuns } from '../harness/stage/cleanup.ts';
import { RUN_TIMEOUT_MS, withRun } from './run.ts';
import { brokerRestart, expectFailoversAmid, leaseStoreLoss } from './scenarios/failovers.ts';
import { expectFillsAmidKills } from './scenarios/fills.ts';
import { restartLeaseStore, rollUpAmidOutages } from './scenarios/outages.ts';

const SIZE = { ingest: 2, dedup: 1, forward: 1 };
/** Rules are evaluated once a second throughout the run. */
const EVALUATIONS = 15;

const describeWith = await requires(kafkaProcess, redisServer);

describeWith('separate services during outages of Kafka and Redis', () => {
  let broker: KafkaProcess;
  let redis: RedisServer;
  let source: KafkaAndRedis;
  beforeAll(async () => {
    [broker, redis] = await Promise.all([startKafka(), startRedisServer({ name: 'chaos-redis' })]);
    source = new KafkaAndRedis(broker, { url: `redis://127.0.0.1:${redis.port}`, close: () => redis.close() });
  });
  afterEach(cleanUpOpenRuns);
  afterAll(() => source.stop());

  const scenarios: readonly (readonly [title: string, expectScenario: () => Promise<void>])[] = [
    [
      'every sample and evaluation comes out once while the broker restarts and rollup members join and die',
      async () => {
        const options = { title: 'broker', source, size: { ...SIZE, rollup: 1 }, clusters: ['c0', 'c1'] };
        const { findings, evaluations } = await withRun(options, (run) => rollUpAmidOutages(run, broker));
        expect(findings).toEqual([]);
        expect(evaluations).toBeGreaterThan(EVALUATIONS);
      },
    ],
    [
      'no sample is lost or duplicated when the broker is killed repeatedly during a failover',
      async () => {
        const options = { title: 'broker in failovers', source, size: SIZE, clusters: ['c0'] };
        await expectFailoversAmid(options, brokerRestart(broker));
      },
    ],
    [
      'leases are rebuilt when Redis is killed and flushed, and no sample is lost or duplicated in a failover meanwhile',
      async () => {
        const options = { title: 'leases', source, size: SIZE, clusters: ['c0'] };
        await expectFailoversAmid(options, leaseStoreLoss(redis), async (run) => {
          const leases = source.openLeases(run.backend);
          await restartLeaseStore(run, redis, leases).finally(() => leases.close());
        });
      },
    ],
    [
      'no scrape is lost or duplicated when dedup is killed and Redis flushed during a fill and a handover',
      () => expectFillsAmidKills(source, () => redisCommand(redis.address, 'FLUSHALL')),
    ],
  ];
  test.each(testCases(2, scenarios))('%s', (_, expectScenario) => expectScenario(), RUN_TIMEOUT_MS);
});
