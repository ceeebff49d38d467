import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tempDir, testRuns, until } from '@tandem/testing';
import * as fc from 'fast-check';

import { type Damage, type EmbeddedLog, openEmbeddedLog } from '../../src/embedded/index.ts';
import { claimSamples, readBack, sample, SAMPLES, state, STATE } from './support.ts';

const ROUNDS = 60;
const KEYS = 7;
const POSITION = 50;
const directory = tempDir('log-damage');
const original = join(directory.path, 'original');
const path = join(directory.path, 'copy');
/** Everything that was ever written, by offset. */
const samples = Array.from({ length: ROUNDS }, (_, i) => `sample ${i}`);
const values = Array.from({ length: ROUNDS }, (_, i) => `value ${i}`);
let files: string[];

/** The log has packed segments, complete ones, and one that is being written. */
beforeAll(async () => {
  for (const [from, to, housekeepingMs] of [
    [0, 40, 1],
    [40, ROUNDS, Infinity],
  ] as const) {
    const log = await openEmbeddedLog({ path: original, segmentBytes: 4000, housekeepingMs });
    await log.createTopics([SAMPLES, STATE]);
    for (let i = from; i < to; i++) {
      await log.append([sample(samples[i] ?? '', 200), state(`key ${i % KEYS}`, values[i] ?? '', 300)]);
    }
    if (to === ROUNDS) await (await claimSamples(log, 'group')).commit(POSITION);
    else await until(() => readdirSync(original).some((file) => file.endsWith('.packed.index')), { what: 'cleaning' });
    await log.close();
  }
  files = readdirSync(original).sort();
});

afterAll(() => directory.remove());

const harms = {
  cut: (bytes: Buffer, at: number) => bytes.subarray(0, at),
  empty: () => Buffer.alloc(0),
  flip: (bytes: Buffer, at: number, length: number) => bytes.fill((bytes[at] ?? 0) ^ (1 << (length % 8)), at, at + 1),
  zero: (bytes: Buffer, at: number, length: number) => bytes.fill(0, at, Math.min(bytes.length, at + length)),
  remove: () => undefined,
};
type Harm = keyof typeof harms;

function copyOriginal(): void {
  rmSync(path, { recursive: true, force: true });
  cpSync(original, path, { recursive: true });
}

function harm(file: string, how: Harm, place: number, length: number): void {
  const bytes = readFileSync(join(path, file));
  const harmed = bytes.length === 0 && how !== 'remove' ? bytes : harms[how](bytes, place % bytes.length, length);
  if (harmed === undefined) rmSync(join(path, file));
  else writeFileSync(join(path, file), harmed);
}

async function open(told: Damage[] = []): Promise<EmbeddedLog> {
  const log = await openEmbeddedLog({ path, housekeepingMs: Infinity, onDamage: (damage) => told.push(damage) });
  await log.createTopics([SAMPLES, STATE]);
  return log;
}

async function contentOf(log: EmbeddedLog): Promise<{ samples: unknown[]; values: unknown[]; position: unknown }> {
  const found = await readBack(log, SAMPLES.name, 0);
  const { texts } = await readBack(log, STATE.name);
  // Whatever is read is what was written there, and a reader is told of each sample that it does not get.
  expect([...found.texts].filter(([offset, text]) => text !== samples[offset])).toEqual([]);
  expect([...texts].filter(([offset, text]) => text !== values[offset])).toEqual([]);
  expect(found.texts.size + found.lost.length).toBe((await log.bounds(SAMPLES.name, 0)).end);
  const position = await log.committed('group', SAMPLES.name, 0);
  return { samples: [...found.texts.values()], values: [...texts.values()], position };
}

test('any damage to any files gives the right records or a message, and a repair keeps what can be read', async () => {
  const place = fc.integer({ min: 0, max: 1_000_000 });
  const one = fc.tuple(fc.nat(1000), fc.constantFrom(...(Object.keys(harms) as Harm[])), place, fc.nat(3000));
  await fc.assert(
    fc.property(fc.noBias(fc.array(one, { minLength: 1, maxLength: 4 })), async (all) => {
      copyOriginal();
      const byFile = new Map(all.map(([pick, ...rest]) => [files[pick % files.length] ?? '', rest]));
      for (const [file, [how, at, length]] of byFile) harm(file, how, at, length);
      const told: Damage[] = [];
      let log = await open(told);
      try {
        const content = await contentOf(log);
        const whole = { samples, values: values.slice(-KEYS), position: POSITION };
        expect(content).toEqual(told.length === 0 ? whole : content);
        const lost = await log.repair();
        expect(lost.length === 0).toBe(told.length === 0);
        await log.close();
        log = await open();
        expect((await log.verify()).damage).toEqual([]);
        expect(await contentOf(log)).toMatchObject({ samples: content.samples, position: content.position });
        const [next] = await log.append([sample('next')]);
        expect(next?.offset).toBeGreaterThanOrEqual(Math.max(content.samples.length, Number(content.position ?? 0)));
      } finally {
        await log.close();
      }
    }),
    { numRuns: testRuns(60) },
  );
});

test('a flipped bit costs one record, whose file and offset every process can name until a repair', async () => {
  copyOriginal();
  const file = files.find((name) => readFileSync(join(path, name)).includes('sample 45')) ?? '';
  harm(file, 'flip', readFileSync(join(path, file)).indexOf('sample 45'), 0);
  const first = await open();
  expect((await readBack(first, SAMPLES.name)).lost).toEqual([45]);
  await first.close();
  const second = await open();
  const lost = { topic: SAMPLES.name, partition: 0, from: 45, to: 46 };
  expect(second.damage()).toMatchObject([{ file: expect.stringContaining(file), lost }]);
  expect(await second.repair()).toMatchObject([{ lost }]);
  expect(second.damage()).toEqual([]);
  expect((await readBack(second, SAMPLES.name)).texts.size).toBe(ROUNDS - 1);
  await second.close();
});

test('a folder whose journal is empty does not start as a new log, and keeps its packed records', async () => {
  copyOriginal();
  for (const file of files) if (!file.includes('.packed')) harm(file, 'empty', 0, 0);
  const log = await open();
  expect(log.damage()).not.toEqual([]);
  expect((await readBack(log, SAMPLES.name)).texts.get(0)).toBe('sample 0');
  await log.close();
});

test('a write that never ended is no damage', async () => {
  copyOriginal();
  const log = await open();
  const head = readFileSync(join(path, 'head'));
  await log.append([sample('unacknowledged', 500)]);
  await log.close();
  writeFileSync(join(path, 'head'), head);
  const file = readdirSync(path).find((name) => readFileSync(join(path, name)).includes('unacknowledged')) ?? '';
  harm(file, 'cut', readFileSync(join(path, file)).indexOf('unacknowledged') + 100, 0);
  for (const offset of [ROUNDS, ROUNDS + 1]) {
    const reopened = await open();
    expect(await reopened.append([sample('next')])).toMatchObject([{ offset }]);
    expect((await reopened.verify()).damage).toEqual([]);
    await reopened.close();
  }
});
