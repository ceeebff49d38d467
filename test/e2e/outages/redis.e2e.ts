import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, type RedisServer, redisServer, startRedisServer, type TandemPeer, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { countOf } from '../../harness/data/samples.ts';
import { write } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { redisConfig } from '../../harness/stage/backend.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { clusterStatus, dedupStatus, metric, readiness } from '../../harness/stage/tandem-api.ts';

const NOW = Date.now();
const good = { metric: 'good', cluster: 'team1', replica: 'a' };

const describeWithRedis = await requires(redisServer);

describeWithRedis('tandem up during a Redis outage', () => {
  let target: Recorder;
  let leases: RedisServer;
  let tandem: TandemPeer;
  const arrived = (count: number) =>
    until(() => countOf(target.samples('team1')) >= count, { what: `${count} samples at the target` });
  const degraded = async (): Promise<readonly string[]> => (await dedupStatus(tandem.url)).degraded;

  beforeAll(async () => {
    [target, leases] = await Promise.all([new Recorder().start(), startRedisServer({ name: 'redis-e2e' })]);
    await leases.stop();
    tandem = await launchTandem({
      command: 'up',
      config: `
${redisConfig({ url: `redis://127.0.0.1:${leases.port}` })}
dedup: { update_timeout: 1s, update_timeout_jitter: 0s, failover_timeout: 3s }
${forwardTo({ recorder: target })}
`,
    });
  });
  afterAll(async () => {
    await tandem.stop();
    await Promise.all([target.stop(), leases.close()]);
  });

  test('the stream flows, and status and metrics say that it is degraded', async () => {
    expect((await write(tandem.url, { ...good, timestampsMs: [NOW] })).status).toBe(204);
    expect((await write(tandem.url, { ...good, replica: 'b', timestampsMs: [NOW + 500] })).status).toBe(204);
    expect((await write(tandem.url, { ...good, timestampsMs: [NOW + 1000] })).status).toBe(204);
    await arrived(2);
    expect((await clusterStatus(tandem.url, 'team1'))?.elected?.replica).toBe('a');
    await until(async () => (await degraded()).length > 0, { what: 'the status to be degraded' });
    expect(await degraded()).toEqual(['the lease store cannot be reached']);
    expect(await metric(tandem.url, 'tandem_dedup_lease_store_up')).toBe(0);
    expect((await readiness(tandem.url)).status).toBe(200);
  });

  test('the lease is published and the status recovers once Redis is up', async () => {
    await leases.start();
    await until(async () => (await degraded()).length === 0, { what: 'nothing to be degraded' });
    await until(async () => (await metric(tandem.url, 'tandem_dedup_leases_held')) === 1, {
      what: 'the lease to be held',
    });
    expect(await metric(tandem.url, 'tandem_dedup_lease_store_up')).toBe(1);
  });

  test('a Redis that hangs does not hold the stream up', async () => {
    await leases.pause();
    try {
      const timestampsMs = Array.from({ length: 10 }, (_, index) => NOW + 2000 + index);
      expect((await write(tandem.url, { ...good, timestampsMs })).status).toBe(204);
      await arrived(12);
      await until(async () => (await degraded()).length > 0, { what: 'the status to be degraded' });
    } finally {
      await leases.resume();
    }
    await until(async () => (await degraded()).length === 0, { what: 'nothing to be degraded' });
    expect(target.disorder).toEqual([]);
  });
});
