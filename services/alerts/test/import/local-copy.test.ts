import { copyFileSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { Silence } from '@tandem/alertmanager';
import { memoryDir, ROOT, type TempDir } from '@tandem/testing';

import { type LocalCopy, openLocalCopy } from '../../src/import/local-copy.ts';
import { SnapshotDirectory, type Snapshots } from '../../src/import/snapshot-directory.ts';

const RETENTION_MS = 3_600_000;
let folder: TempDir;
let warnings: string[];

beforeEach(() => {
  folder = memoryDir('local-copy');
  warnings = [];
});
afterEach(() => folder.remove());

function open(options: Partial<Parameters<typeof openLocalCopy>[0]> = {}): Promise<LocalCopy> {
  const logger = { warn: (_fields: object, message: string): void => void warnings.push(message) };
  const times = { retentionMs: RETENTION_MS, now: Date.now };
  return openLocalCopy({
    directory: folder.path,
    cluster: '',
    instance: 'a',
    isReadAtStart: true,
    logger,
    ...times,
    ...options,
  });
}

function fixture(name: string): string {
  return path.join(ROOT, `libs/alertmanager/test/snapshot/fixtures/v034-${name}.bin`);
}

/** Saves what a real Alertmanager has left in the folder. */
async function saved(isImported = true): Promise<readonly Snapshots[]> {
  for (const name of ['silences', 'nflog']) copyFileSync(fixture(name), path.join(folder.path, name));
  const copy = await open();
  const stored = copy.takeStored();
  const theirs = new SnapshotDirectory(folder.path);
  await theirs.read();
  if (isImported) await theirs.markImported();
  await copy.saveSilences(stored.flatMap(({ silences }) => silences));
  await copy.saveEntries(stored.flatMap(({ entries }) => entries));
  return stored;
}

function shown(stored: readonly Snapshots[]): string {
  return JSON.stringify(stored, (_key, value: unknown) =>
    value instanceof Map || value instanceof Set ? [...value] : value,
  );
}

async function storedSilences(): Promise<readonly Silence[]> {
  return (await open()).takeStored().flatMap(({ silences }) => silences);
}

function silenceFiles(): readonly string[] {
  const names = readdirSync(path.join(folder.path, 'alerts'), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.includes('silences'));
}

function silenceOf(id: string, updatedAtMs: number): Silence {
  const times = { startsAtMs: 1, endsAtMs: Date.now() + RETENTION_MS, updatedAtMs };
  const matcherSets = [[{ type: '=' as const, name: 'a', value: 'b', matches: (): boolean => true }]];
  return { id, matcherSets, ...times, createdBy: 'me', comment: '', annotations: new Map() };
}

it('instances share one copy of the silences, in which the newest word on each wins', async () => {
  const a = await open();
  const b = await open({ instance: 'b' });
  const ofA = [silenceOf('both', 2), silenceOf('only-a', 1)];
  const ofB = [silenceOf('both', 1), silenceOf('only-b', 1)];
  const versions = async (): Promise<readonly string[]> =>
    (await storedSilences()).map(({ id, updatedAtMs }) => `${id} ${updatedAtMs}`).toSorted();
  await Promise.all([a.saveSilences(ofA), b.saveSilences(ofB)]);
  expect(await versions()).toEqual(['both 2', 'only-a 1', 'only-b 1']);
  await b.saveSilences(ofB);
  await b.saveSilences([...ofB.slice(0, 1), silenceOf('only-b', 3)]);
  expect(await versions()).toEqual(['both 2', 'only-a 1', 'only-b 3']);
  expect(silenceFiles()).toEqual(['@/silences']);
});

it('the silences in an instance’s own folder move into that copy', async () => {
  mkdirSync(path.join(folder.path, 'alerts/gone@'), { recursive: true });
  copyFileSync(fixture('silences'), path.join(folder.path, 'alerts/gone@/silences'));
  const before = await storedSilences();
  await (await open()).saveSilences(before);
  expect(before).not.toEqual([]);
  expect(shown([{ silences: await storedSilences(), entries: [] }])).toBe(shown([{ silences: before, entries: [] }]));
  expect(silenceFiles()).toEqual(['@/silences']);
});

it('the lock of a writer that has died does not stop the next', async () => {
  mkdirSync(path.join(folder.path, 'alerts/@'), { recursive: true });
  const lock = path.join(folder.path, 'alerts/@/silences.lock');
  writeFileSync(lock, '');
  utimesSync(lock, 0, 0);
  await (await open()).saveSilences([silenceOf('new', 1)]);
  expect(await storedSilences()).toHaveLength(1);
});

it('a copy is read back whole under another instance name, but not by another cluster', async () => {
  const stored = await saved();
  expect(shown(stored)).toMatch(/"matcherSets".*"firing":\["/u);
  expect(shown((await open({ instance: '../b' })).takeStored())).toBe(shown(stored));
  expect((await open({ cluster: 'other' })).takeStored()).toEqual([]);
});

it.each([true, false])(
  'an Alertmanager finds the copy, and its own file is kept (imported: %s)',
  async (isImported) => {
    await saved(isImported);
    await (await open()).saveSilences([]);
    expect(readFileSync(path.join(folder.path, 'silences'))).toHaveLength(0);
    expect(readFileSync(path.join(folder.path, 'silences.imported'))).toEqual(readFileSync(fixture('silences')));
    expect((await new SnapshotDirectory(folder.path).read()) === undefined).toBe(isImported);
  },
);

it('Alertmanager’s file stays in its place while neither the copy nor the log has it', async () => {
  copyFileSync(fixture('silences'), path.join(folder.path, 'silences'));
  await (await open({ isReadAtStart: false })).saveSilences([]);
  expect(readFileSync(path.join(folder.path, 'silences'))).toEqual(readFileSync(fixture('silences')));
});

it('beside the embedded log, a start takes the silences of a copy', async () => {
  const [{ silences } = { silences: [] }] = await saved();
  expect(shown((await open({ isReadAtStart: false })).takeStored())).toBe(shown([{ silences, entries: [] }]));
});

it('an Alertmanager finds the copy that was written last', async () => {
  const silences = (await saved()).flatMap((snapshots) => snapshots.silences);
  const staying = await open();
  await staying.saveSilences(silences);
  await (await open({ instance: 'leaving' })).saveSilences(silences);
  await staying.saveSilences([]);
  expect(readFileSync(path.join(folder.path, 'silences'))).toHaveLength(0);
});

it('a copy that is older than the retention is not trusted', async () => {
  await saved();
  expect((await open({ now: () => Date.now() + 2 * RETENTION_MS })).takeStored()).toEqual([]);
});

it('a damaged copy is reported, and does not stop the start', async () => {
  await saved();
  writeFileSync(path.join(folder.path, 'alerts/@/silences'), 'damaged');
  expect(await storedSilences()).toEqual([]);
  expect(await new SnapshotDirectory(folder.path).read()).toBeUndefined();
  expect(warnings).toEqual(['cannot read a local copy, relying on the log']);
});
