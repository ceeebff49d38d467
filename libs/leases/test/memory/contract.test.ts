import { expect, test } from '@jest/globals';
import { VirtualClock } from '@tandem/testing';

import { LeaseStoreError } from '../../src/lease.ts';
import { MemoryLeaseServer, MemoryLeaseStore } from '../../src/memory/memory-lease-store.ts';
import { describeLeaseContract } from '../contract/lease-contract.ts';

const clock = new VirtualClock();
const server = new MemoryLeaseServer();
const away = (value: boolean) => () => {
  server.unavailable = value;
  return Promise.resolve();
};

describeLeaseContract('the in-memory lease store', {
  open: () => Promise.resolve(new MemoryLeaseStore({ server, now: clock.now })),
  now: clock.now,
  advance: (ms) => clock.advance(ms),
  outage: { begin: away(true), end: away(false) },
  flush: () => {
    server.clear();
    return Promise.resolve();
  },
  close: () => Promise.resolve(),
});

test('reports changes made during an outage once the server is back', async () => {
  const store = new MemoryLeaseStore();
  const changes: number[] = [];
  await store.watch((lease) => changes.push(lease.epoch), new AbortController().signal);
  store.server.unavailable = true;
  store.server.put({
    cluster: 't/eu',
    replica: 'a',
    epoch: 3,
    owner: 'x',
    electedAtMs: 1,
    receivedAtMs: 1,
    expiresAtMs: 2,
  });
  await expect(store.list()).rejects.toBeInstanceOf(LeaseStoreError);
  expect(changes).toEqual([]);
  store.server.unavailable = false;
  expect(changes).toEqual([3]);
});
