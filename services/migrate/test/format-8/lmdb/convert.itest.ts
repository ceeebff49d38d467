import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, expect, test } from '@jest/globals';
import { memoryDir, runToEnd, smallFileSystem, withSmallFileSystem } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { printed, readAll, SAMPLES, samples, START, withLog, writeOldFolder } from './old-folder.ts';

const describeWith = await requires(smallFileSystem);
const dir = memoryDir('convert');
afterAll(() => dir.remove());

const scriptOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

test('a conversion that is killed at any point is completed by the next', async () => {
  const records = samples(8, 9000);
  const path = join(dir.path, 'killed');
  const copies = join(dir.path, 'copies');
  await writeOldFolder(path, records, 2);
  const args = [scriptOf('snapshots.mjs'), path, copies];
  expect(await runToEnd({ name: 'snapshots', command: process.execPath, args })).toMatchObject({ exit: { code: 0 } });
  expect(readdirSync(copies).length).toBeGreaterThan(15);
  for (const copy of readdirSync(copies)) {
    await withLog(join(copies, copy), async (log) => {
      expect(printed(await readAll(log, SAMPLES.name))).toEqual(printed(records));
      expect([await log.committed('forward', SAMPLES.name, 0), log.damage()]).toEqual([START + 2, []]);
    });
    expect(readdirSync(join(copies, copy)).filter((name) => name.startsWith('convert'))).toEqual([]);
  }
});

describeWith('a conversion on a small volume', () => {
  test('leaves out only the oldest delivered records, or changes nothing and has a remedy that works', async () => {
    const original = join(dir.path, 'original');
    const volume = join(dir.path, 'volume');
    // These are 3 MB, a quarter of which is undelivered.
    await writeOldFolder(original, samples(100, 40_000), 75);
    mkdirSync(volume);
    const [command = '', ...before] = withSmallFileSystem(volume, 5_242_880);
    const args = [...before, process.execPath, scriptOf('small-volume.mjs'), volume, join(original, 'data.mdb')];
    const { output } = await runToEnd({ name: 'small-volume', command, args });
    const outcomes = JSON.parse(output) as Record<string, { start: number; records: number }>;
    const refusal = {
      error: expect.stringMatching(/Nothing was changed\. Enlarge the volume, or .* ln -s /),
      files: ['data.mdb', 'turnstile'],
      isSame: true,
    };
    const shortened = { end: START + 100, damage: [] };
    expect(outcomes).toMatchObject({
      undelivered: refusal,
      unsupported: refusal,
      interrupted: { isSame: false },
      resumed: shortened,
      full: { ...shortened, warnings: expect.arrayContaining([expect.stringContaining('records are removed')]) },
      tight: shortened,
      half: { end: START + 100, warnings: expect.arrayContaining([expect.stringContaining('records are left out')]) },
      moved: { start: START, records: 100 },
    });
    for (const name of ['resumed', 'full', 'tight']) {
      const { start = Infinity, records = 0 } = outcomes[name] ?? {};
      expect([name, start <= START + 75, start + records]).toEqual([name, true, START + 100]);
    }
    const { start = 0, records = 0 } = outcomes['half'] ?? {};
    expect(start + records).toBe(START + 100);
    expect(records).toBeGreaterThan(50);
    expect(records).toBeLessThan(70);
  });
});
