import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { memoryDir, Random, testRuns, testSeed } from '@tandem/testing';
import * as fc from 'fast-check';

import { LmdbFile, type TableShape } from '../../../src/format-8/lmdb/lmdb-file.ts';
import { formatOf } from '../../../src/format-8/lmdb/old-log.ts';
import { signpost } from '../../../src/format-8/lmdb/signpost.ts';
import { openLmdb } from './old-folder.ts';

const PAGE_BYTES = 4096;
const dir = memoryDir('lmdb');
afterAll(() => dir.remove());

/** Rows as text, which Jest compares much faster than buffers. */
type Rows = Map<string, string>;

const shapeOf = (name: string): TableShape => ({ name, matches: ({ key }) => key.toString('latin1').startsWith(name) });

function read(path: string, name: string): { rows: Rows; isDamaged: boolean } {
  const file = new LmdbFile(path);
  try {
    const rows = Array.from(
      file.rows(shapeOf(name)),
      ({ key, value }) => [key.toString('latin1'), value.toString('latin1')] as const,
    );
    expect(rows.filter(([key], at) => at > 0 && key <= (rows[at - 1]?.[0] ?? ''))).toEqual([]);
    return { rows: new Map(rows), isDamaged: file.damage !== undefined };
  } finally {
    file.close();
  }
}

describe('a file that the library wrote', () => {
  test.each([4096, 16_384])('reads the same after every commit, with pages of %i bytes', async (pageSize) => {
    const random = new Random(testSeed());
    const path = join(dir.path, `commits-${pageSize}`);
    const { root, table } = openLmdb(path, pageSize);
    const tables = ['a', 'b'].map((name) => ({ name, stored: table(name), model: new Map() as Rows }));
    table('empty');
    let depth = 0;
    for (let commit = 0; commit < 8; commit++) {
      root.transactionSync(() => {
        for (let change = 0; change < 120; change++) {
          const { name, stored, model } = random.pick(tables);
          // Long keys make a deep tree of few rows.
          const key = `${name}${random.between(0, 200)}`.padEnd(pageSize === 4096 ? 700 : 1900, '.');
          if (random.chance(commit < 5 ? 0.1 : 0.8)) {
            stored.removeSync(Buffer.from(key));
            model.delete(key);
            continue;
          }
          const length = random.pick([0, 9, 1500, pageSize - 25, pageSize - 24, pageSize - 23, 3 * pageSize]);
          const value = Buffer.alloc(length, `${commit} ${change},`);
          stored.putSync(Buffer.from(key), value);
          model.set(key, value.toString('latin1'));
        }
      });
      for (const { name, stored, model } of tables) {
        const { rows, isDamaged } = read(join(path, 'data.mdb'), name);
        expect({ rows: [...rows], isDamaged }).toEqual({
          rows: [...model].sort(([a], [b]) => (a < b ? -1 : 1)),
          isDamaged: false,
        });
        depth = Math.max(depth, (stored.getStats() as { treeDepth: number }).treeDepth);
      }
    }
    await root.close();
    expect(depth).toBeGreaterThanOrEqual(3);
    for (const name of ['empty', 'missing']) {
      expect(read(join(path, 'data.mdb'), name)).toEqual({ rows: new Map(), isDamaged: false });
    }
  });
});

test('the library reads the format in the signpost, and can add its tables to it', async () => {
  const path = join(dir.path, 'signpost');
  await openLmdb(path).root.close();
  writeFileSync(join(path, 'data.mdb'), signpost());
  const { root, table } = openLmdb(path);
  for (const name of ['topics', 'records']) table(name);
  expect(table('meta').get(Buffer.from('format'))?.readUInt32BE(0)).toBe(2);
  await root.close();
  const file = new LmdbFile(join(path, 'data.mdb'));
  expect([formatOf(file), file.damage]).toEqual([2, undefined]);
  file.close();
});

describe('a damaged file', () => {
  const model: Rows = new Map();
  const damagedPath = join(dir.path, 'damaged.mdb');
  let whole: Buffer;

  beforeAll(async () => {
    const path = join(dir.path, 'whole');
    const { root, table } = openLmdb(path, PAGE_BYTES);
    const stored = table('a');
    for (let commit = 0; commit < 12; commit++) {
      root.transactionSync(() => {
        for (let row = 0; row < 10; row++) {
          const key = `a${(row * 12 + commit + 100).toString()}`.padEnd(400, '.');
          model.set(key, key.slice(0, 4).repeat(row === 3 ? 1500 : 5));
          stored.putSync(Buffer.from(key), Buffer.from(model.get(key) ?? ''));
        }
      });
    }
    await root.close();
    whole = readFileSync(join(path, 'data.mdb'));
  });

  function readAfter(damage: (bytes: Buffer) => Buffer): { missing: number; wrong: number; isDamaged: boolean } {
    writeFileSync(damagedPath, damage(Buffer.from(whole)));
    const { rows, isDamaged } = read(damagedPath, 'a');
    const wrong = [...rows].filter(([key, value]) => model.get(key) !== value).length;
    return { missing: model.size - rows.size, wrong, isDamaged };
  }

  test.each([
    ['the first meta page', 0, 1],
    ['the second meta page', 1, 2],
    ['both meta pages', 0, 2],
  ])('loses nothing with %s', (_, from, to) => {
    const zeroed = (bytes: Buffer): Buffer => bytes.fill(0, from * PAGE_BYTES, to * PAGE_BYTES);
    expect(readAfter(zeroed)).toEqual({ missing: 0, wrong: 0, isDamaged: true });
  });

  test.each([
    ['are zeroed', (page: Buffer): unknown => page.fill(0)],
    [
      'point to themselves',
      (page: Buffer): void => {
        for (let at = 0; at < page.readUInt16LE(20); at += 2)
          page.writeUInt32LE(page.readUInt32LE(0), 24 + page.readUInt16LE(24 + at));
      },
    ],
  ])('loses nothing if all branch pages %s', (_, damage) => {
    const damaged = (bytes: Buffer): Buffer => {
      for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
        if (bytes.readUInt16LE(at + 18) === 1) damage(bytes.subarray(at, at + PAGE_BYTES));
      }
      return bytes;
    };
    expect(readAfter(damaged)).toEqual({ missing: 0, wrong: 0, isDamaged: true });
  });

  test('is reported if it is empty', () => {
    expect(readAfter(() => Buffer.alloc(0))).toEqual({ missing: model.size, wrong: 0, isDamaged: true });
  });

  const place = fc.nat({ max: 2 ** 30 });

  test('that is cut gives only right rows, and a report if any are missing', async () => {
    await fc.assert(
      fc.property(fc.noBias(place), (at) => {
        const { missing, wrong, isDamaged } = readAfter((bytes) => bytes.subarray(0, at % bytes.length));
        expect({ wrong, isSilent: missing > 0 && !isDamaged }).toEqual({ wrong: 0, isSilent: false });
      }),
      { numRuns: testRuns(40) },
    );
  });

  // Without checksums, a change within a key or value cannot be seen.
  test('with a flipped bit loses at most the rows of one page, and reports that', async () => {
    const inPage = fc.oneof(fc.nat(40), fc.nat(PAGE_BYTES - 1));
    await fc.assert(
      fc.property(fc.noBias(place), inPage, fc.nat(7), (page, byte, bit) => {
        const at = (page * PAGE_BYTES + byte) % whole.length;
        const { missing, wrong, isDamaged } = readAfter((bytes) =>
          bytes.fill(bytes.readUInt8(at) ^ (1 << bit), at, at + 1),
        );
        expect(wrong).toBeLessThanOrEqual(1);
        expect(missing).toBeLessThanOrEqual(isDamaged ? 10 : 0);
      }),
      // The example turns the table's root into that of an earlier commit.
      { numRuns: testRuns(150), examples: [[488_809_089, 4088, 2]] },
    );
  });

  test('with a zeroed range reports any rows that are missing', async () => {
    await fc.assert(
      fc.property(fc.noBias(place), fc.nat(5 * PAGE_BYTES), (at, length) => {
        const from = at % whole.length;
        const { missing, wrong, isDamaged } = readAfter((bytes) =>
          bytes.fill(0, from, Math.min(from + length, bytes.length)),
        );
        expect(wrong).toBeLessThanOrEqual(2);
        expect(missing).toBeLessThanOrEqual(isDamaged ? 60 : 0);
      }),
      { numRuns: testRuns(60) },
    );
  });
});
