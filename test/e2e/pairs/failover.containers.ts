import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  createTopics,
  laneEngine,
  launchTandem,
  nodeExporter,
  prometheus,
  startKafkaContainer,
  startRedisContainer,
  until,
  victoriaMetrics,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { kafkaConfig, redisConfig } from '../../harness/stage/backend.ts';
import { dedupStatus, metric } from '../../harness/stage/tandem-api.ts';
import {
  describeFailovers,
  excuseResends,
  launchSurroundings,
  pipelineConfig,
  type Stage,
} from './failover-scenario.ts';

const describeWith = await requires(laneEngine, prometheus, nodeExporter, victoriaMetrics);

describeWith('a pair writing to tandem up, on Kafka and Redis from testcontainers', () => {
  const stops: (() => Promise<unknown>)[] = [];
  let stage: Stage;

  beforeAll(async () => {
    const [broker, leases, surroundings] = await Promise.all([
      // A late heartbeat on a busy machine must not fence the broker.
      startKafkaContainer({ 'broker.session.timeout.ms': '60000' }),
      startRedisContainer(),
      launchSurroundings(),
    ]);
    stops.push(() => Promise.all([broker.stop(), leases.close(), surroundings.stop()]));
    const config = `${kafkaConfig(broker, {})}${redisConfig(leases)}${pipelineConfig(surroundings)}`;
    await createTopics(config);
    const tandem = await launchTandem({ command: 'up', config });
    stops.unshift(() => tandem.stop());
    excuseResends(surroundings, tandem);
    stage = { ...surroundings, ingest: tandem, dedup: tandem };
  });
  afterAll(async () => {
    for (const stop of stops) await stop();
  });

  describeFailovers([{ title: 'the packaged Prometheus', cluster: 'packaged', packaged: true }], () => stage);

  test('the elections are announced in Redis', async () => {
    await until(async () => (await metric(stage.dedup.url, 'tandem_dedup_leases_held')) >= 1, { what: 'the lease' });
    expect((await dedupStatus(stage.dedup.url)).degraded).toEqual([]);
  });
});
