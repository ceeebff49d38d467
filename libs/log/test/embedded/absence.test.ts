// What a process finds that was suspended, or whose clock has jumped.
import { copyFileSync, cpSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { memoryDir, type TempDir, until } from '@tandem/testing';

import { CompactedReader } from '../../src/compacted-reader.ts';
import {
  type EmbeddedLog,
  type EmbeddedLogOptions,
  openEmbeddedLog,
  openSharedTable,
} from '../../src/embedded/index.ts';
import { openStore } from '../../src/embedded/store/options.ts';
import { claimSamples, sample, SAMPLES, STATE, state } from './support.ts';

const MINUTE = 60_000;
const YEAR = 365 * 1440 * MINUTE;

let directory: TempDir;
let path: string;
let log: EmbeddedLog;
let nowMs: number;

async function open(options: Partial<EmbeddedLogOptions> = {}): Promise<void> {
  log = await openEmbeddedLog({ path, now: () => nowMs, housekeepingMs: Infinity, ...options });
  await log.createTopics([{ ...SAMPLES, retentionMs: 5 * MINUTE }, STATE]);
}

beforeEach(() => {
  directory = memoryDir('log-absence');
  path = join(directory.path, 'log');
  nowMs = 1_700_000_000_000;
});

afterEach(async () => {
  await log.close();
  await directory.remove();
});

describe('deletions', () => {
  test.each([
    ['has expired', false],
    ['has been cleaned away', true],
  ])('reach a reader that was away until the tombstone %s', async (_, cleans) => {
    await open();
    const reader = new CompactedReader(log);
    const read = async (from: number, to: number): Promise<string[]> => {
      const seen = [];
      for await (const { records } of reader.read({ topic: STATE.name, partition: 0, from, until: to })) {
        seen.push(...records.map(({ key, value }) => `${String(key)}=${String(value)}`));
      }
      return seen;
    };
    await log.append([state('gone', 'x'), state('kept', 'y')]);
    expect(await read(0, 2)).toEqual(['gone=x', 'kept=y']);
    await log.append([state('gone', null)]);
    nowMs += YEAR;
    const store = await openStore({ path });
    if (cleans) {
      await store.cleaner.inTurn(async () => {
        await store.cleaner.endSegments();
        while (await store.cleaner.cleanNext(({ deadBytes }) => deadBytes > 0, Infinity));
      });
    }
    expect(store.journal.contents.partition('state/0').newest.size).toBe(cleans ? 1 : 2);
    await store.release();
    expect(await read(2, 3)).toEqual(['gone=null']);
  });

  test('are not suspected where values were only replaced', async () => {
    await open();
    for (const text of ['old', 'new']) await log.append([state('key', text)]);
    const request = { topic: STATE.name, partition: 0, from: 0, until: 2, reportsCompaction: true };
    const flags = [];
    for await (const { isCompacted } of log.read(request)) flags.push(isCompacted);
    expect(flags).toEqual([undefined]);
  });

  test('reach the watcher of a table whose process has to load the log again', async () => {
    await open();
    const table = await openSharedTable<number>({ path }, 'table');
    await table.update((rows) => rows.set('before', 1));
    const seen = new Map<string, number | undefined>();
    table.watch((key, value) => seen.set(key, value));
    await table.update((rows) => rows.set('since', 2));
    // Another process deletes the rows, and the open segment is removed.
    const copy = join(directory.path, 'copy');
    cpSync(path, copy, { recursive: true });
    const other = await openSharedTable<number>({ path: copy, housekeepingMs: Infinity }, 'table');
    await other.update((rows) => ['before', 'since'].map((key) => rows.delete(key)));
    await other.close();
    for (const file of readdirSync(copy)) {
      copyFileSync(join(copy, file), join(directory.path, file));
      renameSync(join(directory.path, file), join(path, file));
    }
    await table.read();
    await table.close();
    expect([...seen].sort()).toStrictEqual([
      ['before', undefined],
      ['since', undefined],
    ]);
  });
});

describe('a clock that jumps ahead', () => {
  const options = { housekeepingMs: 1, needs: () => ({ groups: ['store'], keepMs: 0 }) };
  const start = async (): Promise<number> => (await log.bounds(SAMPLES.name, 0)).start;

  /** Lets the clock run in steps, each of which a pass of the housekeeper sees. */
  async function run(minutes: number): Promise<void> {
    const store = await openStore({ path });
    for (let i = 0; i < minutes; i++) {
      nowMs += MINUTE;
      await until(() => store.rows.get('clock', '')?.seenMs === nowMs, { what: 'a pass' });
    }
    await store.release();
  }

  test.each([
    ['while the log is open', false],
    ['between two runs', true],
  ])('%s expires only delivered records, and the others after their time', async (_, restarts) => {
    await open(options);
    await log.append([sample('delivered'), sample('waiting')]);
    await (await claimSamples(log, 'store')).commit(1);
    if (restarts) await log.close();
    nowMs += YEAR;
    if (restarts) await open(options);
    await until(async () => (await start()) > 0, { what: 'retention' });
    expect(await start()).toBe(1);
    await log.append([sample('after the jump')]);
    await log.close();
    await open(options);
    await run(4);
    expect(await start()).toBe(1);
    await run(2);
    expect(await start()).toBe(3);
  });
});
