import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { memoryDir } from '@tandem/testing';

import { NOW_MS, openLmdb, withLog } from './old-folder.ts';

const STREAM = 'samples deduped elections clusters heartbeats commands ledger tallies partials rollups';
const FIRST = `${STREAM} alerts silences nflog notifications members rejects layout`;
const SECOND = `${STREAM} windows window-index alerts silences nflog notifications members instances rejects layout`;
const UPGRADE = 'windows window-index instances';
const GROWTH = `${STREAM} rejects`.replaceAll(/\S+/g, '$&.v1');

const dir = memoryDir('lost-topics');
afterAll(() => dir.remove());

function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

const doubles = (...values: number[]): Buffer => Buffer.from(Float64Array.from(values).buffer);
const partitionsOf = (name: string): number => (/^(?!partials|rollups).*\.v1$/.test(name) ? 4 : 2);

/** Writes a log in which the last partition of each used topic holds the topic's name, and destroys the list of topics. */
async function writeWithoutList(path: string, names: readonly string[], used: readonly string[]): Promise<void> {
  const { root, table } = openLmdb(path);
  const tables = new Map(['meta', 'topics', 'partitions', 'records', 'claims'].map((name) => [name, table(name)]));
  const put = (name: string, key: Buffer | string, value: Buffer | string): void => {
    tables.get(name)?.putSync(Buffer.from(key), Buffer.from(value));
  };
  root.transactionSync(() => {
    let firstId = 0;
    for (const name of names) {
      const partitions = partitionsOf(name);
      put('topics', `t.${name}`, JSON.stringify({ name: `t.${name}`, partitions, firstId }));
      firstId += partitions;
      if (!used.includes(name)) continue;
      put('partitions', u32(firstId - 1), doubles(0, 1, 0, NOW_MS));
      const head = Buffer.from([2, 0, 0, 0, 0, 0, 0, 0]);
      head.writeUIntBE(NOW_MS, 1, 6);
      put('records', Buffer.concat([u32(firstId - 1), Buffer.alloc(6)]), Buffer.concat([head, Buffer.from(name)]));
      if (name.startsWith('samples')) put('claims', `dedup\0t.${name}\0${partitions - 1}`, doubles(1, 1));
    }
    put('meta', 'format', u32(1));
    put('meta', 'next-id', u32(firstId));
  });
  await root.close();
  const bytes = readFileSync(join(path, 'data.mdb'));
  for (let at = 0; at < bytes.length; at += 4096) {
    const page = bytes.subarray(at, at + 4096);
    if (page.includes('"firstId"')) page.fill(0);
  }
  writeFileSync(join(path, 'data.mdb'), bytes);
}

test.each([
  ['the first release', FIRST, 'samples deduped silences rejects', 0],
  ['the second release', SECOND, 'samples rollups silences instances rejects', 0],
  ['an upgrade', `${FIRST} ${UPGRADE}`, 'samples silences instances rejects', 0],
  ['a growth', `${SECOND} ${GROWTH}`, 'samples silences instances layout samples.v1 rollups.v1 rejects.v1', 0],
  ['a growth and an upgrade', `${FIRST} ${GROWTH} ${UPGRADE}`, 'samples silences layout samples.v1 instances', 0],
  ['either of two histories', SECOND, 'samples deduped', 1],
  ['an unknown history', `${FIRST} other`, '', 2],
])('the records of a log without its list of topics find their places after %s', async (name, list, found, lost) => {
  const path = join(dir.path, name);
  const placed = found.match(/\S+/g) ?? [];
  await writeWithoutList(path, list.split(' '), [...placed, ...['silences', 'samples'].slice(0, lost)]);
  await withLog(path, async (log) => {
    const values: string[] = [];
    for (const topic of placed) {
      const request = { topic: `t.${topic}`, partition: partitionsOf(topic) - 1, from: 0, until: 1 };
      for await (const { records } of log.read(request)) values.push(...records.map(({ value }) => String(value)));
    }
    expect(values).toEqual(placed);
    expect(placed.length === 0 || (await log.committed('dedup', 't.samples', 1)) === 1).toBe(true);
    const unplaced = log
      .damage()
      .flatMap(({ description }) => /(\d+) records are lost with/.exec(description)?.[1] ?? []);
    expect(unplaced).toEqual(lost === 0 ? [] : [String(lost)]);
  });
});
