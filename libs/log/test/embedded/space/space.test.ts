import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir, type TempDir, until } from '@tandem/testing';

import { type EmbeddedLog, type EmbeddedLogOptions, type Need, openEmbeddedLog } from '../../../src/embedded/index.ts';
import { claimSamples, folderBytes, readBack, sample, SAMPLES, state, STATE } from '../support.ts';

const MIB = 1_048_576;
const MAX_BYTES = 4 * MIB;
const RECORD_BYTES = 100_000;
const MINUTE = 60_000;

let directory: TempDir;
let log: EmbeddedLog;
let nowMs: number;
let fullness: boolean[];

async function open(options: Partial<EmbeddedLogOptions> = {}): Promise<void> {
  log = await openEmbeddedLog({
    path: directory.path,
    now: () => nowMs,
    maxBytes: MAX_BYTES,
    needs: (topic) => (topic === SAMPLES.name ? { groups: ['store'], keepMs: 5 * MINUTE } : undefined),
    onDiskFull: (isFull) => fullness.push(isFull),
    ...options,
  });
}

async function appendOne(): Promise<number> {
  return (await log.append([sample('', RECORD_BYTES)]))[0]?.offset ?? -1;
}

beforeEach(() => {
  directory = tempDir('log-space');
  nowMs = 1_700_000_000_000;
  fullness = [];
});

afterEach(async () => {
  await log.close();
  await directory.remove();
});

test('ten times its size passes through a log whose consumer keeps up, and its state stays', async () => {
  await open();
  await log.createTopics([SAMPLES, STATE]);
  await log.append([state('silence', 'kept')]);
  const claim = await claimSamples(log, 'store');
  let largest = 0;
  for (let i = 0; i < (10 * MAX_BYTES) / RECORD_BYTES; i += 4) {
    await log.append([0, 1, 2, 3].map((k) => sample(`${i + k}`, RECORD_BYTES)));
    await claim.commit(i + 4);
    nowMs += 10 * MINUTE;
    largest = Math.max(largest, folderBytes(directory.path));
  }
  expect(largest).toBeLessThan(MAX_BYTES);
  expect(fullness).toEqual([]);
  expect([...(await readBack(log, STATE.name)).texts.values()]).toEqual(['kept']);
  const { freedEarlyBytes, freedNeededBytes } = log.usage();
  expect(freedEarlyBytes).toBeGreaterThan(9 * MAX_BYTES);
  expect(freedNeededBytes).toBe(0);
});

test('samples are refused only once all that is left is undelivered, and are accepted again after delivery', async () => {
  await open();
  await log.createTopics([SAMPLES, STATE]);
  const claim = await claimSamples(log, 'store');
  for (let i = 0; i < 10; i++) await log.append([sample(`${i}`, RECORD_BYTES)]);
  await claim.commit(10);
  let end = 10;
  const fill = async (): Promise<never> => {
    for (; ; end++) await log.append([sample(`${end}`, RECORD_BYTES)]);
  };
  await expect(fill()).rejects.toMatchObject({ reason: 'full', message: expect.stringContaining('waits for store') });
  await until(async () => (await log.bounds(SAMPLES.name, 0)).start === 10, { what: 'delivered records to go' });
  const { texts, lost } = await readBack(log, SAMPLES.name, 10);
  expect({ count: texts.size, lost }).toEqual({ count: end - 10, lost: [] });
  expect(log.usage().freedNeededBytes).toBeGreaterThan(9 * RECORD_BYTES);
  expect(log.usage().topics.find(({ topic }) => topic === SAMPLES.name)).toMatchObject({ waitsFor: ['store'] });

  await log.append([state('silence', 'during the outage', 10_000)]);
  await claim.commit(end);
  await until(() => fullness.at(-1) === false, { what: 'room' });
  await log.append([sample('more', RECORD_BYTES)]);
});

test('a full log keeps the last record of a partition that holds a checkpoint', async () => {
  const results = { ...SAMPLES, name: 'results' };
  await open({
    needs: (topic) =>
      topic === results.name ? { groups: [], keepMs: 5 * MINUTE, keepsLast: true } : { groups: ['store'], keepMs: 0 },
  });
  await log.createTopics([SAMPLES, results]);
  await log.append(['result', 'checkpoint'].map((text) => ({ ...sample(text), topic: results.name })));
  const fill = async (): Promise<never> => {
    for (;;) await appendOne();
  };
  await expect(fill()).rejects.toMatchObject({ reason: 'full' });
  await until(async () => (await log.bounds(results.name, 0)).start > 0, { what: 'the result to go' });
  expect([...(await readBack(log, results.name, 1)).texts.values()]).toEqual(['checkpoint']);
});

test('what a stopped consumer would read again counts as needed, however long ago it stopped', async () => {
  const shares: number[] = [];
  await open({
    needs: (_topic, _known, share) => {
      shares.push(share);
      return { groups: ['store'], keepMs: 5 * MINUTE };
    },
  });
  await log.createTopics([SAMPLES]);
  const claim = await claimSamples(log, 'store');
  for (let i = 0; i < 10; i++) await log.append([sample(`${i}`, RECORD_BYTES)]);
  await claim.commit(10);
  nowMs += 60 * MINUTE;
  for (let i = 0; i < 10; i++) await log.append([sample('', RECORD_BYTES)]);
  // This one has to wait for room.
  await log.append([sample('', 2 * RECORD_BYTES)]);
  await until(() => log.usage().freedEarlyBytes > 0, { what: 'delivered records to go' });
  const { freedEarlyBytes, freedNeededBytes } = log.usage();
  expect(freedNeededBytes).toBe(freedEarlyBytes);
  expect(Math.max(...shares)).toBeCloseTo(1, 0);
});

test('a consumer that is no longer configured loses its backlog with a warning', async () => {
  const warnings: string[] = [];
  await open({ logger: { ...NO_LOGGER, warn: (_fields, message) => void warnings.push(message) } });
  await log.createTopics([SAMPLES]);
  await (await claimSamples(log, 'removed')).commit(0);
  const claim = await claimSamples(log, 'store');
  for (let i = 0; i < MAX_BYTES / RECORD_BYTES; i++) await claim.commit((await appendOne()) + 1);
  expect(warnings.filter((message) => message.includes('backlog'))).toEqual([expect.stringContaining('"removed"')]);
});

test('expired and replaced records give their space back to the file system', async () => {
  await open({ maxBytes: undefined, housekeepingMs: 5, needs: () => ({ groups: [], keepMs: 0 }) });
  await log.createTopics([{ ...SAMPLES, retentionMs: MINUTE }, STATE]);
  for (let i = 0; i < 30; i++) await log.append([sample('', RECORD_BYTES), state('key', `${i}`, RECORD_BYTES)]);
  nowMs += 2 * MINUTE;
  await log.append([sample('', 10 * RECORD_BYTES - 10), sample('', 10 * RECORD_BYTES - 10)]);
  nowMs += 2 * MINUTE;
  await until(() => folderBytes(directory.path) < 1.5 * MIB, { what: 'the folder to shrink' });
  expect([...(await readBack(log, STATE.name)).texts.values()]).toEqual(['29']);
});

test('a deleted key does not come back once its tombstone has expired', async () => {
  const options = { housekeepingMs: 1, segmentBytes: 50_000, tombstoneMs: MINUTE };
  await open({ ...options, housekeepingMs: Infinity });
  await log.createTopics([SAMPLES, STATE]);
  // The value lies in a segment that is not worth cleaning, and the tombstone in one that is.
  await log.append([state('gone', 'old'), sample('', RECORD_BYTES)]);
  await log.append([sample('', RECORD_BYTES)]);
  await log.close();
  await open(options);
  await log.append([state('gone', null), state('other', 'first', RECORD_BYTES)]);
  nowMs += 2 * MINUTE;
  for (let i = 0; i < 6; i++) await log.append([state('other', 'last', RECORD_BYTES)]);
  await until(() => log.usage().bytes < 8.5 * RECORD_BYTES, { what: 'cleaning' });
  await log.close();
  await open(options);
  expect([...(await readBack(log, STATE.name)).texts.values()]).toEqual(['last']);
});

test('a backlog outlasts its retention while there is room, and then goes before an append is refused', async () => {
  await open({ housekeepingMs: 1, keepsBacklog: (topic) => topic === SAMPLES.name });
  await log.createTopics([SAMPLES, { ...SAMPLES, name: 'plain' }].map((topic) => ({ ...topic, retentionMs: 10_000 })));
  for (let i = 0; i < 12; i++) await appendOne();
  await log.append([{ ...sample('expires'), topic: 'plain' }]);
  nowMs += 20_000;
  await until(async () => (await log.bounds('plain', 0)).start === 1, { what: 'retention' });
  expect((await log.bounds(SAMPLES.name, 0)).start).toBe(0);

  for (let i = 0; i < 12; i++) await appendOne();
  const { start } = await log.bounds(SAMPLES.name, 0);
  expect(start).toBeGreaterThan(0);
  expect(start).toBeLessThanOrEqual(12);
  expect(fullness).toEqual([]);
});

test('with keepsExpired, an append is refused before a backlog goes that has outlasted its retention', async () => {
  const needs = (): Need => ({ groups: ['store'], keepMs: 0, keepsExpired: true });
  await open({ housekeepingMs: 1, keepsBacklog: () => true, needs });
  await log.createTopics([{ ...SAMPLES, retentionMs: 10_000 }]);
  for (let i = 0; i < 12; i++) await appendOne();
  nowMs += 20_000;
  const fill = async (): Promise<void> => {
    for (let i = 0; i < MAX_BYTES / RECORD_BYTES; i++) await appendOne();
  };
  await expect(fill()).rejects.toMatchObject({ reason: 'full' });
  expect((await log.bounds(SAMPLES.name, 0)).start).toBe(0);
});

test('a consumer that yields loses its oldest records, and one that keeps up loses none', async () => {
  const groups = ['dead', 'healthy'];
  await open({ needs: () => ({ groups, yielding: groups, keepMs: 5 * MINUTE }) });
  await log.createTopics([SAMPLES]);
  const healthy = await claimSamples(log, 'healthy');
  for (let i = 0; i < MAX_BYTES / RECORD_BYTES; i++) {
    const position = Math.max(0, (await appendOne()) - 2);
    expect((await log.bounds(SAMPLES.name, 0)).start).toBeLessThanOrEqual(position);
    await healthy.commit(position);
  }
  expect(fullness).toEqual([]);
  expect(log.usage().topics).toMatchObject([{ waitsFor: ['dead'] }]);
});

test('a consumer that yields loses nothing that another one holds', async () => {
  await open({ needs: () => ({ groups: ['store', 'rules'], yielding: ['store'], keepMs: 0 }) });
  await log.createTopics([SAMPLES]);
  const fill = async (): Promise<void> => {
    for (let i = 0; i < MAX_BYTES / RECORD_BYTES; i++) await appendOne();
  };
  await expect(fill()).rejects.toMatchObject({ reason: 'full' });
  expect((await log.bounds(SAMPLES.name, 0)).start).toBe(0);
});
