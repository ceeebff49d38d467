import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  acquireRedis,
  type Kafka,
  kafka,
  launchTandem,
  nodeExporter,
  prometheus,
  redis,
  type RedisEndpoint,
  runTandem,
  type TandemPeer,
  tempDir,
  until,
  victoriaMetrics,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { kafkaConfig, redisConfig, writeConfig } from '../../harness/stage/backend.ts';
import { dedupStatus, metric } from '../../harness/stage/tandem-api.ts';
import {
  describeFailovers,
  launchSurroundings,
  pipelineConfig,
  SPREAD,
  SPREAD_CLUSTER,
  type Stage,
  type Surroundings,
} from './failover-scenario.ts';

const describeWith = await requires(kafka, redis, prometheus, nodeExporter, victoriaMetrics);

describeWith('a pair writing to separate services, on Kafka and Redis', () => {
  const folder = tempDir('e2e-kafka');
  const running: { stop(): Promise<unknown> }[] = [];
  let broker: Kafka;
  let leases: RedisEndpoint;
  let surroundings: Surroundings;
  let ingest: TandemPeer;
  let dedup: TandemPeer;
  let created: Awaited<ReturnType<typeof runTandem>>;

  beforeAll(async () => {
    [broker, leases, surroundings] = await Promise.all([acquireKafka(), acquireRedis(), launchSurroundings()]);
    const config = `${kafkaConfig(broker, { stream: SPREAD })}${redisConfig(leases)}${pipelineConfig(surroundings)}`;
    created = await runTandem(['topics', 'create', `--config.file=${await writeConfig(folder, config)}`]);
    dedup = await launchTandem({ command: 'dedup', config });
    const forward = await launchTandem({ command: 'forward', config });
    ingest = await launchTandem({ command: 'ingest', config });
    running.push(ingest, dedup, forward);
  });
  afterAll(async () => {
    for (const process of running) await process.stop();
    await Promise.all([surroundings.stop(), broker.stop(), leases.close(), folder.remove()]);
  });

  test('tandem topics create creates the topics and finds nothing wrong with them', () => {
    expect(created.output).toMatch(/^created +\S*samples$/m);
    expect(created.exit.code).toBe(0);
  });

  describeFailovers(
    [
      { title: 'the packaged Prometheus', cluster: 'packaged', packaged: true },
      { title: 'a cluster spread over shards', cluster: SPREAD_CLUSTER, packaged: true },
    ],
    (): Stage => ({ ...surroundings, ingest, dedup }),
  );

  test('the elections are announced in Redis', async () => {
    expect(await metric(dedup.url, 'tandem_dedup_lease_store_up')).toBe(1);
    await until(async () => (await metric(dedup.url, 'tandem_dedup_leases_held')) >= 1, { what: 'the leases' });
    expect((await dedupStatus(dedup.url)).degraded).toEqual([]);
  });
});
