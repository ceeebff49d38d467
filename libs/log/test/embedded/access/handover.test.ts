import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { tempDir, type TempDir } from '@tandem/testing';

import { openEmbeddedLog } from '../../../src/embedded/index.ts';
import type { Log, ReadRequest } from '../../../src/log.ts';
import type { LogRecord } from '../../../src/record.ts';

const MIB = 1_048_576;
const topic = 'tailed';

let directory: TempDir;
let log: Log;

beforeEach(async () => {
  directory = tempDir('log-handover');
  log = await openEmbeddedLog({ path: directory.path });
  await log.createTopics([
    { name: topic, partitions: 1, policy: 'delete', maxRecordBytes: 2 * MIB },
    { name: 'compacted', partitions: 1, policy: 'compact', maxRecordBytes: 2 * MIB },
  ]);
});

afterEach(async () => {
  await log.close();
  await directory.remove();
});

async function append(values: readonly Uint8Array[], to = topic): Promise<void> {
  await log.append(values.map((value) => ({ topic: to, partition: 0, key: Buffer.from('key'), value })));
}

/** Starts a read that has caught up with one record. Returns a function that takes the next batch. */
async function tail(request: Partial<ReadRequest> = {}): Promise<() => Promise<readonly LogRecord[]>> {
  const batches = log.read({ topic, partition: 0, from: 0, ...request })[Symbol.asyncIterator]();
  await Promise.all([batches.next(), append([Buffer.from('first')], request.topic)]);
  return async () => {
    const next = await batches.next();
    return next.done === true ? [] : next.value.records;
  };
}

test('readers that have caught up get a value without a copy', async () => {
  const readers = await Promise.all([tail({ from: 1 }), tail({ from: 1 })]);
  const value = Buffer.alloc(50_000, 1);
  await append([value]);
  for (const next of readers) expect((await next())[0]?.value).toBe(value);
});

test('a transient value is freed once it is stored, and its readers still get it', async () => {
  const next = await tail();
  const value = Buffer.alloc(200_000, 1);
  await log.append([{ topic, partition: 0, key: null, value, isTransient: true }]);
  expect([value.length, (await next())[0]?.value?.length]).toEqual([0, 200_000]);
});

test('a transient read frees the values that it alone has, once it moves on', async () => {
  const next = await tail({ isTransient: true });
  await append([Buffer.alloc(200_000)]);
  const records = [...(await next())];
  const stored = { topic, partition: 0, key: null, isTransient: true };
  await log.append([50_000, 200_000].map((bytes) => ({ ...stored, value: Buffer.alloc(bytes) })));
  records.push(...(await next()));
  const lengths = (): readonly unknown[] => records.map(({ value }) => value?.length);
  expect(lengths()).toEqual([200_000, 50_000, 200_000]);
  await Promise.all([next(), append([Buffer.from('last')])]);
  expect(lengths()).toEqual([200_000, 0, 0]);
});

test('a transient read frees nothing that another one has read from the same file', async () => {
  await log.append([{ topic, partition: 0, key: null, value: Buffer.alloc(50_000), isTransient: true }]);
  const kept: LogRecord[] = [];
  for (const isTransient of [false, true, false])
    for await (const { records } of log.read({ topic, partition: 0, from: 0, until: 1, isTransient }))
      kept.push(...records);
  expect(kept.map(({ value }) => value?.length)).toEqual([50_000, 0, 50_000]);
});

test('a value that is a small part of its buffer does not pin that buffer', async () => {
  const next = await tail();
  const value = Buffer.alloc(MIB, 1).subarray(0, 50_000);
  await append([value]);
  const [record] = await next();
  expect(record?.value).toEqual(value);
  expect(record?.value?.buffer.byteLength).toBeLessThan(MIB);
});

test('batches from memory keep to the size limit and the end of the read', async () => {
  const next = await tail({ maxBatchBytes: 25_000, until: 4 });
  await append(Array.from({ length: 5 }, () => Buffer.alloc(10_000)));
  const batches = [await next(), await next(), await next()];
  expect(batches.map((records) => records.map(({ offset }) => offset))).toEqual([[1, 2], [3], []]);
});

test('nothing is held for a reader that falls far behind, until it has caught up again', async () => {
  const next = await tail({ maxBatchBytes: 1 });
  const values = Array.from({ length: 20 }, (_, i) => Buffer.alloc(MIB, i));
  for (const value of values) await append([value]);
  for (const value of values) {
    const read = (await next())[0]?.value ?? Buffer.alloc(0);
    expect({ isEqual: value.equals(read), isShared: read === value }).toEqual({ isEqual: true, isShared: false });
  }
  await Promise.all([next(), append([Buffer.from('caught up')])]);
  const value = Buffer.alloc(50_000);
  await append([value]);
  expect((await next())[0]?.value).toBe(value);
});

test('a record that compaction has removed is not read', async () => {
  const next = await tail({ topic: 'compacted' });
  await append([Buffer.from('old'), Buffer.from('new')], 'compacted');
  expect((await next()).map(({ offset }) => offset)).toEqual([2]);
});

test('a read of a backlog begins with a small batch, and goes on with large ones', async () => {
  await append(Array.from({ length: 12 }, () => Buffer.alloc(100_000)));
  const sizes: number[] = [];
  for await (const { records } of log.read({ topic, partition: 0, from: 0, until: 12 })) sizes.push(records.length);
  expect(sizes).toEqual([2, 10]);
});
