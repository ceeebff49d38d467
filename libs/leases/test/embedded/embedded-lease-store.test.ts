import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import type { SharedTable } from '@tandem/log/embedded';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';
import { open } from 'lmdb';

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

async function writeOldLeases(path: string, leases: Readonly<Record<string, string>>): Promise<void> {
  const root = open<Buffer, Buffer>({ path, encoding: 'binary', keyEncoding: 'binary', noSubdir: false, maxDbs: 4 });
  const table = root.openDB<Buffer, Buffer>({ name: 'leases', encoding: 'binary', keyEncoding: 'binary' });
  for (const [cluster, text] of Object.entries(leases)) table.putSync(Buffer.from(cluster), Buffer.from(text));
  await root.close();
}

test('takes over the leases of an old folder, except malformed and superseded ones, and removes it', async () => {
  const options = { path: join(dir.path, 'upgraded'), oldPath: join(dir.path, 'old') };
  const store = await openEmbeddedLeaseStore(options);
  await store.acquire(claim, 60_000);
  await store.close();
  const other = { ...claim, cluster: 't/us', expiresAtMs: 3 };
  await writeOldLeases(options.oldPath, {
    't/asia': JSON.stringify({ ...other, cluster: 't/asia', epoch: 'four' }),
    't/eu': JSON.stringify({ ...claim, epoch: 3, expiresAtMs: 3, change: 1 }),
    't/us': JSON.stringify({ ...other, change: 2 }),
  });
  const again = await openEmbeddedLeaseStore(options);
  await expect(again.list()).resolves.toEqual([expect.objectContaining(claim), other]);
  await again.close();
  expect(existsSync(options.oldPath)).toBe(false);
});

test('warns about a damaged old folder, and works', async () => {
  const oldPath = join(dir.path, 'damaged');
  mkdirSync(oldPath);
  writeFileSync(join(oldPath, 'data.mdb'), '');
  const warnings: unknown[] = [];
  const logger: Logger = { ...NO_LOGGER, warn: (fields) => warnings.push(fields) };
  const store = await openEmbeddedLeaseStore({ path: join(dir.path, 'beside-damaged'), oldPath, logger });
  expect(warnings).toEqual([{ path: oldPath, error: 'data.mdb is damaged' }]);
  await expect(store.acquire(claim, 1000)).resolves.toMatchObject({ outcome: 'granted' });
  await store.close();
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
