import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import type { SharedTable } from '@tandem/log/embedded';
import { tempDir } from '@tandem/testing';

import { openEmbeddedLeaseStore } from '../../src/embedded/index.ts';
import { TableLeaseStore } from '../../src/table/table-lease-store.ts';
import { type Lease, LeaseStoreError } from '../../src/lease.ts';

const dir = tempDir('leases');
afterAll(() => dir.remove());
const claim = { cluster: 't/eu', replica: 'a', epoch: 4, owner: 'x', electedAtMs: 1, receivedAtMs: 2 };

test('leases outlive the store that wrote them', async () => {
  const path = join(dir.path, 'deep', 'leases');
  const first = await openEmbeddedLeaseStore({ path });
  await first.acquire(claim, 60_000);
  await first.close();
  const second = await openEmbeddedLeaseStore({ path });
  await expect(second.list()).resolves.toMatchObject([claim]);
  await second.close();
});

test('a store can be opened while another is closing', async () => {
  const path = join(dir.path, 'reopened');
  const first = await openEmbeddedLeaseStore({ path });
  const writing = first.acquire(claim, 60_000);
  const closing = first.close();
  const second = await openEmbeddedLeaseStore({ path });
  await closing;
  await expect(writing).resolves.toMatchObject({ outcome: 'granted' });
  await expect(second.list()).resolves.toHaveLength(1);
  await second.close();
});

test('reports a directory that cannot be created', async () => {
  const file = join(dir.path, 'file');
  writeFileSync(file, '');
  const opening = openEmbeddedLeaseStore({ path: join(file, 'leases') });
  await expect(opening).rejects.toThrow(LeaseStoreError);
  await expect(openEmbeddedLeaseStore({ path: join(file, 'leases') })).rejects.toThrow(/^cannot open the leases in /);
});

test('a change that the disk holds up fails at its timeout, and is not applied later', async () => {
  const rows = new Map<string, Lease>();
  let resume = (): void => undefined;
  const stalled = new Promise<void>((resolve) => (resume = resolve));
  const table: SharedTable<Lease> = {
    read: () => Promise.resolve(rows),
    update: (change) => stalled.then(() => change(rows)),
    watch: () => () => undefined,
    close: () => Promise.resolve(),
  };
  const store = new TableLeaseStore(table, { timeoutMs: 1 });
  await expect(store.acquire(claim, 1000)).rejects.toThrow(
    'cannot change a lease: the disk did not answer within 1 ms',
  );
  resume();
  await store.close();
  expect(rows.size).toBe(0);
});
