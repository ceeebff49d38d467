import { afterAll, expect, test } from '@jest/globals';
import {
  createCertificates,
  freePort,
  kafkaProcess,
  redisCommand,
  redisServer,
  startKafka,
  startRedisServer,
  tempDir,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { runAllSteps } from '../../../harness/stage/cleanup.ts';
import { ProductionSite } from './site.ts';

const describeWith = await requires(kafkaProcess, redisServer);

const REDIS_PASSWORD = 'battery-staple';
const ends: (() => unknown)[] = [];
afterAll(() => runAllSteps(ends));

async function startSecuredRedis(): Promise<{ address: string; ca: string }> {
  const folder = tempDir('redis-certificates');
  const { ca, server } = await createCertificates(folder.path, 'Authority of Redis');
  const port = await freePort();
  const config = [
    `tls-port ${port}`,
    `tls-cert-file ${server.certFile}`,
    `tls-key-file ${server.keyFile}`,
    'tls-auth-clients no',
  ];
  const redis = await startRedisServer({ name: 'redis', config });
  ends.unshift(
    () => redis.close(),
    () => folder.remove(),
  );
  await redisCommand(redis.address, 'CONFIG', 'SET', 'requirepass', REDIS_PASSWORD);
  return { address: `127.0.0.1:${port}`, ca };
}

describeWith('the production tandem.yaml for Kafka', () => {
  test('delivers through a broker and a Redis that want TLS and passwords', async () => {
    const broker = await startKafka({ security: [{ tls: 'server', sasl: 'SCRAM-SHA-512' }] });
    ends.unshift(() => broker.stop());
    const [listener] = broker.secured;
    if (listener === undefined) throw new Error('cannot find the secured listener');
    const { brokers, tls, sasl } = listener;
    const redis = await startSecuredRedis();
    const site = new ProductionSite();
    ends.unshift(() => site.stop());
    await site.fillIn('kafka', {
      addresses: { 'kafka.example.org:9093': brokers.join(), 'redis.example.org:6379': redis.address },
      files: { 'kafka.password': sasl?.password ?? '', 'redis.password': REDIS_PASSWORD },
      authorities: (tls?.ca ?? '') + redis.ca,
      env: {
        TANDEM_STREAM_KAFKA_REQUEST_TIMEOUT: '1m',
        // The pair sends only once, and doctor would soon find it silent.
        TANDEM_DEDUP_UPDATE_TIMEOUT: '5m',
        TANDEM_DEDUP_FAILOVER_TIMEOUT: '15m',
      },
    });
    await site.run('topics', 'create');
    await site.start();
    expect(await site.deliverPair()).toEqual([0]);
    expect(await site.run('doctor', '--timeout=1m')).toMatch(/^ok +leases: Redis/mu);
  });
});
