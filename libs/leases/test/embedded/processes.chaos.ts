import { fileURLToPath } from 'node:url';

import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { launch, type LaunchedProcess, settlesWithin, tempDir, until } from '@tandem/testing';

import { openEmbeddedLeaseStore } from '../../src/embedded/index.ts';
import type { LeaseStore } from '../../src/index.ts';
import type { Lease, LeaseClaim } from '../../src/lease.ts';

const TIMEOUT_MS = 1000;
const SCRIPT = fileURLToPath(new URL('claimant.mjs', import.meta.url));
const dir = tempDir('leases');
const children: LaunchedProcess[] = [];
let store: LeaseStore;

beforeAll(async () => {
  store = await openEmbeddedLeaseStore({ path: dir.path, timeoutMs: 60_000 });
});
afterEach(async () => {
  await Promise.all(children.splice(0).map((child) => child.kill()));
});
afterAll(async () => {
  await store.close();
  await dir.remove();
});

const claimant = async (owner: string, cluster: string, epochs: number): Promise<LaunchedProcess> => {
  const args = [SCRIPT, dir.path, owner, cluster, String(epochs)];
  const child = await launch({ name: owner, command: process.execPath, args });
  children.push(child);
  return child;
};
const claimOf = (cluster: string, epoch: number): LeaseClaim => ({
  cluster,
  epoch,
  replica: 'a',
  owner: 'test',
  electedAtMs: 1,
  receivedAtMs: 1,
});

test('racing processes never win the same epoch, and watchers see the last epoch', async () => {
  const changes: Lease[] = [];
  await store.watch((lease) => changes.push(lease), new AbortController().signal);
  const processes = await Promise.all(['p1', 'p2', 'p3'].map((owner) => claimant(owner, 't/raced', 200)));
  const won: number[] = [];
  for (const child of processes) {
    await child.waitForLine(/^done$/);
    won.push(...[...child.output.text.matchAll(/won (\d+)/g)].map((match) => Number(match[1])));
  }
  const [last] = (await store.list()).filter((lease) => lease.cluster === 't/raced');
  expect(last?.epoch).toBe(200);
  expect(new Set(won).size).toBe(won.length);
  await until(() => changes.at(-1)?.epoch === 200, { what: 'the last election' });
  expect(changes.map((lease) => lease.epoch)).toEqual(changes.map((lease) => lease.epoch).sort((a, b) => a - b));
});

test('leases stay readable and writable after a process is killed mid-write', async () => {
  for (let round = 0; round < 3; round++) {
    const cluster = `t/killed-${round}`;
    const child = await claimant('victim', cluster, 1_000_000);
    await child.waitForLine(/^won 50$/);
    await child.kill();
    const lease = (await store.list()).find((each) => each.cluster === cluster);
    expect(lease?.epoch).toBeGreaterThanOrEqual(50);
    const seen = lease?.epoch ?? 0;
    const taken = async (epoch: number): Promise<boolean> =>
      (await store.acquire(claimOf(cluster, epoch), 1000)).outcome === 'granted';
    // A process killed between writing and publishing a change leaves it for the next writer to publish.
    expect((await taken(seen + 1)) || (await taken(seen + 2))).toBe(true);
  }
});

test('killing processes mid-commit does not block another writer', async () => {
  for (let round = 0; round < 15; round++) {
    const victims = await Promise.all(['x', 'y'].map((each) => claimant(each, `t/many-${each}-${round}`, 1_000_000)));
    await Promise.all(victims.map((victim) => victim.waitForLine(/^won 5$/)));
    const killed = Promise.all(victims.map((victim) => victim.kill()));
    for (let epoch = 1; epoch <= 20; epoch++) {
      await expect(store.acquire(claimOf(`t/own-${round}`, epoch), 1000)).resolves.toMatchObject({
        outcome: 'granted',
      });
    }
    await killed;
  }
});

test('a process frozen while it writes delays others by no more than their timeout', async () => {
  await store.close();
  store = await openEmbeddedLeaseStore({ path: dir.path, timeoutMs: TIMEOUT_MS });
  const child = await claimant('frozen', 't/frozen', 1_000_000);
  await child.waitForLine(/^won 20$/);
  child.pause();
  const settled = Promise.allSettled([1, 2, 3].map((epoch) => store.acquire(claimOf(`t/beside-${epoch}`, 1), 1000)));
  expect(await settlesWithin(TIMEOUT_MS + 2000, settled)).toBe(true);
  for (const each of await settled) {
    expect(each.status === 'fulfilled' ? each.value.outcome : (each.reason as Error).name).toMatch(
      /granted|LeaseStoreError/,
    );
  }
  await expect(store.list()).resolves.toBeDefined();
  child.resume();
  const granted = async () => (await store.acquire(claimOf('t/after', 1), 1000)).outcome === 'granted';
  await until(granted, { what: 'a lease after the thaw' });
});
