import { once } from 'node:events';
import { copyFileSync, cpSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { tempDir, type TempDir, until } from '@tandem/testing';

import { Segment } from '../../src/embedded/files/segment.ts';
import {
  type EmbeddedLog,
  type EmbeddedLogOptions,
  openEmbeddedLog,
  openSharedTable,
} from '../../src/embedded/index.ts';
import { JournalFile } from '../../src/embedded/journal/journal-file.ts';
import { openStore } from '../../src/embedded/store/options.ts';
import type { Claim } from '../../src/log.ts';
import { claimSamples, readBack, sample, SAMPLES } from './support.ts';

let directory: TempDir;
let path: string;
let logs: EmbeddedLog[];

async function open(options: Partial<EmbeddedLogOptions> = {}): Promise<EmbeddedLog> {
  const log = await openEmbeddedLog({ path, housekeepingMs: Infinity, segmentBytes: 2000, ...options });
  logs.push(log);
  await log.createTopics([SAMPLES]);
  return log;
}

async function textsOf(log: EmbeddedLog): Promise<unknown[]> {
  return [...(await readBack(log, SAMPLES.name, 0)).texts.values()];
}

function segments(): string[] {
  return readdirSync(path)
    .filter((file) => file.endsWith('.log'))
    .sort();
}

/** Makes opening a file fail, as a lack of descriptors does, until the returned function is called. */
function block(name = ''): () => void {
  const [file, aside] = [join(path, name), join(directory.path, name)];
  renameSync(file, aside);
  symlinkSync(file, file);
  return () => renameSync(aside, file);
}

beforeEach(() => {
  directory = tempDir('log-failing');
  path = join(directory.path, 'log');
  logs = [];
});

afterEach(async () => {
  jest.restoreAllMocks();
  for (const log of logs) await log.close();
  await directory.remove();
});

test('a writer that cannot open the next segment does not go on in the one that has ended', async () => {
  let unblock: (() => void) | undefined;
  let known = Infinity;
  // A commit reads the clock after it has made the next segment.
  const now = (): number => {
    if (segments().length > known) unblock ??= block(segments().at(-1));
    return Date.now();
  };
  const log = await open({ now });
  await log.append([sample('first', 5000)]);
  known = segments().length;
  await expect(log.append([sample('doubtful')])).rejects.toMatchObject({ reason: 'unavailable' });
  unblock?.();
  await log.append([sample('acknowledged')]);
  await log.close();
  const reopened = await open();
  expect(await textsOf(reopened)).toEqual(['first', 'doubtful', 'acknowledged']);
  expect((await reopened.verify()).damage).toEqual([]);
});

test('a process that fails to load the log again does not pass over records', async () => {
  const log = await open();
  const texts = ['a', 'b', 'c', 'd', 'e'];
  for (const text of texts) await log.append([sample(text, 5000)]);
  const reading = log.read({ topic: SAMPLES.name, partition: 0, from: 0, maxBatchBytes: 1 })[Symbol.asyncIterator]();
  await reading.next();
  // The process finds that its open file has been removed, as it does when it is far behind.
  const newest = join(path, segments().at(-1) ?? '');
  copyFileSync(newest, join(directory.path, 'copy'));
  renameSync(join(directory.path, 'copy'), newest);
  const index = join(path, `${segments()[1]}.index`);
  rmSync(index, { force: true });
  symlinkSync(index, index);
  await expect(log.ping()).rejects.toMatchObject({ reason: 'unavailable' });
  rmSync(index);
  expect((await reading.next()).value).toMatchObject({ records: [{ offset: 1 }] });
  expect(await textsOf(log)).toEqual(texts);
});

test('a writer that cannot tell whether it has ended a segment leaves the next one in place', async () => {
  const log = await open();
  await log.append([sample('first', 5000)]);
  // While the writer is suspended after its write, another one writes in vain, and a cleaner removes the segment.
  const append = jest.spyOn(JournalFile.prototype, 'append');
  append.mockImplementationOnce(function (this: JournalFile, frame, buffers) {
    this.append(frame, buffers);
    copyFileSync(this.path, join(directory.path, 'copy'));
    renameSync(join(directory.path, 'copy'), this.path);
    return false;
  });
  await expect(log.append([sample('doubtful')])).rejects.toMatchObject({ reason: 'unavailable' });
  await log.append([sample('acknowledged')]);
  await log.close();
  expect(await textsOf(await open())).toEqual(['first', 'doubtful', 'acknowledged']);
});

test('a client whose first heartbeat has failed has one when it joins again', async () => {
  const log = await open();
  jest.spyOn(JournalFile.prototype, 'append').mockImplementationOnce(() => {
    throw Object.assign(new Error('cannot write'), { code: 'EIO' });
  });
  await expect(claimSamples(log, 'group')).rejects.toMatchObject({ reason: 'unavailable' });
  await claimSamples(log, 'group');
  const store = await openStore({ path });
  const { size } = store.rows.all('sessions');
  await store.release();
  expect(size).toBe(1);
});

test('a member joins although the disk is full, and has a heartbeat and its partition once there is room', async () => {
  const log = await open({ heartbeatMs: 5 });
  const append = jest.spyOn(JournalFile.prototype, 'append').mockImplementation(() => {
    throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
  });
  const onClaim = async ({ signal }: Claim): Promise<void> => {
    await once(signal, 'abort');
  };
  const member = await log.join({ group: 'group', topics: [SAMPLES.name], onClaim });
  expect(member.assignment()).toEqual([]);
  expect(log.usage().isFull).toBe(true);
  append.mockRestore();
  await until(() => member.assignment().length === 1, { what: 'the claim' });
  const store = await openStore({ path });
  await until(() => store.rows.all('sessions').size === 1, { what: 'a heartbeat' }).finally(() => store.release());
});

test('a member that has outlasted its session is evicted', async () => {
  await claimSamples(await open({ heartbeatMs: 3_600_000 }), 'group');
  const store = await openStore({ path });
  const [session = ''] = store.rows.all('sessions').keys();
  await store.queue.run({ bytes: 0, run: (transaction) => transaction.delete('sessions', session) });
  await store.release();
  // The copy is what a kill would leave.
  const copy = join(directory.path, 'copy');
  cpSync(path, copy, { recursive: true });
  const next = await open({ path: copy, heartbeatMs: 5, sessionTimeoutMs: 20, revokeTimeoutMs: 3_600_000 });
  expect(await claimSamples(next, 'group')).toMatchObject({ partition: 0 });
});

test('a closed table does not use its descriptors, which other files may have by now', async () => {
  const table = await openSharedTable<number>({ path }, 'table');
  await table.close();
  await expect(table.update((rows) => rows.set('key', 1))).rejects.toMatchObject({ reason: 'closed' });
});

test('going through many segments at once takes few descriptors, and a reader several batches', async () => {
  const log = await open();
  for (let i = 0; i < 80; i++) await log.append([sample(`${i}`, 12_000)]);
  const names = segments().slice(0, -1);
  const before = readdirSync('/dev/fd').length;
  for (const name of names) new Segment({ path, has: () => true, onDamage: () => undefined }, name).open(0);
  expect(readdirSync('/dev/fd').length - before).toBeLessThan(names.length / 2);
  const sizes = [];
  for await (const { records } of log.read({ topic: SAMPLES.name, partition: 0, from: 0, until: 80 })) {
    sizes.push(records.length);
  }
  expect(sizes.length).toBeGreaterThan(1);
  expect(sizes.reduce((sum, size) => sum + size)).toBe(80);
});

test('a member that could not write that it has left still gives up its partitions', async () => {
  const log = await open();
  const request = {
    group: 'g',
    topics: [SAMPLES.name],
    onClaim: ({ signal }: Claim) => once(signal, 'abort').then(() => undefined),
  };
  const first = await log.join(request);
  await until(() => first.assignment().length === SAMPLES.partitions, { what: 'all partitions' });
  const failing = jest.spyOn(JournalFile.prototype, 'append').mockImplementation(() => {
    throw new Error('input/output error');
  });
  await expect(first.leave()).rejects.toThrow('input/output error');
  failing.mockRestore();
  const second = await log.join(request);
  await until(() => second.assignment().length === SAMPLES.partitions, { what: 'all partitions again' });
});
