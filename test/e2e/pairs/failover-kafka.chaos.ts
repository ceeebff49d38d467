import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { topicName } from '@tandem/log';
import { openKafkaLog } from '@tandem/log/kafka';
import { isBody } from '@tandem/records';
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
  uniquePrefix,
  until,
  victoriaMetrics,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { decodeBody } from '../../harness/data/decode-body.ts';
import { kafkaConfig, redisConfig, writeConfig } from '../../harness/stage/backend.ts';
import { dedupStatus, metric } from '../../harness/stage/tandem-api.ts';
import { readTopic } from '../../harness/stage/topics.ts';
import {
  describeFailovers,
  excuseResends,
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
  const prefix = uniquePrefix('test');
  const running: { stop(): Promise<unknown> }[] = [];
  let broker: Kafka;
  let leases: RedisEndpoint;
  let surroundings: Surroundings;
  let ingest: TandemPeer;
  let dedup: TandemPeer;
  let created: Awaited<ReturnType<typeof runTandem>>;

  beforeAll(async () => {
    [broker, leases, surroundings] = await Promise.all([acquireKafka(), acquireRedis(), launchSurroundings()]);
    const stream = kafkaConfig(broker, { prefix, stream: `encoding: compact\n  ${SPREAD}` });
    const config = `${stream}${redisConfig(leases)}${pipelineConfig(surroundings)}`;
    created = await runTandem(['topics', 'create', '--empty', `--config.file=${await writeConfig(folder, config)}`]);
    dedup = await launchTandem({ command: 'dedup', config });
    const forward = await launchTandem({ command: 'forward', config });
    excuseResends(surroundings, forward);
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

  test('the log has every deduplicated sample once and in order, whatever forward had to resend', async () => {
    const newestMs = new Map<string, number>();
    const repeats: string[] = [];
    const protocols = new Set<string | undefined>();
    const log = await openKafkaLog({ brokers: broker.brokers, clientId: 'judge' });
    try {
      for await (const { record } of readTopic(log, topicName(prefix, 'deduped'))) {
        if (!isBody(record.headers) || record.value === null) continue;
        protocols.add(record.headers['protocol']);
        for (const { labels, samples } of decodeBody('v1', record.value)) {
          const series = JSON.stringify(labels);
          for (const { timestampMs } of samples) {
            if (timestampMs <= (newestMs.get(series) ?? -Infinity)) repeats.push(`${series} at ${timestampMs}`);
            newestMs.set(series, timestampMs);
          }
        }
      }
    } finally {
      await log.close();
    }
    expect(newestMs.size).toBeGreaterThan(200);
    expect(protocols).toContain('1.0+compact');
    expect(repeats.slice(0, 5)).toEqual([]);
  });

  test('the elections are announced in Redis', async () => {
    expect(await metric(dedup.url, 'tandem_dedup_lease_store_up')).toBe(1);
    await until(async () => (await metric(dedup.url, 'tandem_dedup_leases_held')) >= 1, { what: 'the leases' });
    expect((await dedupStatus(dedup.url)).degraded).toEqual([]);
  });
});
