import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { freePort, redisCommand, type RedisServer, redisServer, startRedisServer, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { LeaseStoreError } from '../../src/lease.ts';
import { openRedisLeaseStore, type RedisLeaseStore } from '../../src/redis/index.ts';
import { TIMEOUT_MS } from './harness.ts';

const describeWith = await requires(redisServer);
const claim = { cluster: 't/eu', replica: 'a', epoch: 1, owner: 'x', electedAtMs: 1, receivedAtMs: 1 };
const answers = (store: RedisLeaseStore) => until(() => store.ping().then(() => true), { what: 'the store to answer' });

describeWith('a store connected to Redis', () => {
  let server: RedisServer;
  let store: RedisLeaseStore;
  beforeAll(async () => {
    server = await startRedisServer({ name: 'redis' });
    // Disable the periodic resync, so that changes arrive only through messages or reconnects.
    const url = `redis://127.0.0.1:${server.port}`;
    store = openRedisLeaseStore({ url, timeoutMs: TIMEOUT_MS, resyncMs: 600_000 });
  });
  afterAll(async () => {
    await store.close();
    await server.close();
  });

  test('reloads its script after SCRIPT FLUSH', async () => {
    await store.acquire(claim, 60_000);
    await redisCommand(server.address, 'SCRIPT', 'FLUSH');
    await expect(store.renew(claim, 60_000)).resolves.toMatchObject({ outcome: 'granted' });
  });

  test('keeps leases as readable JSON in one hash', async () => {
    await store.acquire(claim, 60_000);
    const text = await redisCommand(server.address, 'HGET', '{tandem}:leases', 't/eu');
    expect(JSON.parse(String(text))).toMatchObject(claim);
    await expect(redisCommand(server.address, 'KEYS', '*')).resolves.toEqual(['{tandem}:leases']);
  });

  test('treats a malformed lease as missing', async () => {
    for (const text of ['nonsense', '[]', '{"epoch":"4"}', 'null', '{"epoch":9e99}']) {
      await redisCommand(server.address, 'HSET', '{tandem}:leases', 't/damaged', text);
      expect((await store.list()).filter((lease) => lease.cluster === 't/damaged')).toEqual([]);
      const damaged = { ...claim, cluster: 't/damaged' };
      await expect(store.acquire(damaged, 60_000)).resolves.toMatchObject({ outcome: 'granted' });
    }
  });

  test('reports changes missed while its subscription was down', async () => {
    const changes: number[] = [];
    const watched = { ...claim, cluster: 't/cut' };
    const note = (lease: { cluster: string; epoch: number }) => lease.cluster === 't/cut' && changes.push(lease.epoch);
    await store.watch(note, new AbortController().signal);
    for (const epoch of [1, 2, 3, 4, 5]) {
      await redisCommand(server.address, 'CLIENT', 'KILL', 'TYPE', 'pubsub');
      await store.acquire({ ...watched, epoch }, 60_000);
      await until(() => changes.at(-1) === epoch, { what: `election ${epoch}` });
    }
    expect(changes).toEqual([1, 2, 3, 4, 5]);
  });

  test('reports a key of the wrong type and stays usable', async () => {
    await redisCommand(server.address, 'SET', '{other}:leases', 'text');
    const url = `redis://127.0.0.1:${server.port}`;
    const other = openRedisLeaseStore({ url, keyPrefix: 'other', timeoutMs: TIMEOUT_MS });
    await expect(other.acquire(claim, 1000)).rejects.toThrow(/^cannot change the lease of "t\/eu": .*WRONGTYPE/);
    await redisCommand(server.address, 'DEL', '{other}:leases');
    await expect(other.acquire(claim, 1000)).resolves.toMatchObject({ outcome: 'granted' });
    await other.close();
  });
});

describeWith('a store opened while Redis is unavailable', () => {
  const kinds = [
    ['a single server', /ECONNREFUSED/, (address: string) => ({ url: `redis://${address}` })],
    ['Sentinels', /All sentinels are unreachable/, (address: string) => ({ sentinels: [address] })],
    ['a cluster', /Failed to refresh slots cache/, (address: string) => ({ clusterNodes: [address] })],
  ] as const;

  test.each(kinds)('fails immediately with the cause: %s', async (_kind, why, options) => {
    // A call that waited for this timeout would outlast the test.
    const store = openRedisLeaseStore({ ...options(`127.0.0.1:${await freePort()}`), timeoutMs: 3_600_000 });
    await expect(store.ping()).rejects.toThrow(LeaseStoreError);
    await expect(store.acquire(claim, 1000)).rejects.toThrow(why);
    await expect(store.watch(() => undefined, new AbortController().signal)).rejects.toThrow(/^cannot watch leases: /);
    await store.close();
  });

  test('connects once Redis starts', async () => {
    const port = await freePort();
    const store = openRedisLeaseStore({ url: `redis://127.0.0.1:${port}`, timeoutMs: TIMEOUT_MS });
    await expect(store.ping()).rejects.toThrow(LeaseStoreError);
    const server = await startRedisServer({ name: 'redis', port });
    await answers(store);
    await expect(store.acquire(claim, 1000)).resolves.toMatchObject({ outcome: 'granted' });
    await store.close();
    await server.close();
  });

  test('connects once the cluster starts', async () => {
    const port = await freePort();
    const store = openRedisLeaseStore({ clusterNodes: [`127.0.0.1:${port}`], timeoutMs: TIMEOUT_MS });
    await expect(store.ping()).rejects.toThrow(LeaseStoreError);
    const config = ['cluster-enabled yes', 'cluster-announce-ip 127.0.0.1', `cluster-port ${await freePort()}`];
    const server = await startRedisServer({ name: 'redis-node', port, config });
    await redisCommand(server.address, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
    await answers(store);
    await expect(store.acquire(claim, 1000)).resolves.toMatchObject({ outcome: 'granted' });
    await store.close();
    await server.close();
  });
});
