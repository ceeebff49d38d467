import { createHash } from 'node:crypto';

import { beforeEach, expect, test } from '@jest/globals';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { type RuleSet, ruleSetRecord } from '@tandem/records';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { StoredSets } from '../src/sets/stored-sets.ts';

const TOPIC = 'rule-sets';

let storage: MemoryLogStorage;
let log: MemoryLog;

beforeEach(() => {
  storage = new MemoryLogStorage();
  storage.create({ name: TOPIC, partitions: 1, policy: 'compact', maxRecordBytes: 1 << 20 });
  log = new MemoryLog(storage);
});

async function load(): Promise<StoredSets> {
  const stored = new StoredSets({ log, topic: TOPIC, logger: NO_LOGGER });
  await stored.load(new AbortController().signal);
  return stored;
}

/** @param texts by the names of their sets. One without a text is removed. */
async function change(texts: Readonly<Record<string, string | undefined>>): Promise<void> {
  const setOf = (name: string, text: string): RuleSet => {
    return { name, origin: 'test', tenant: null, isPerCluster: false, text, problem: null, storedNames: {} };
  };
  const changed = Object.entries(texts).map(
    ([name, text]) => [name, text === undefined ? text : setOf(name, text)] as const,
  );
  await log.append((await load()).recordsOf(new Map(changed)));
}

async function earlierTexts(): Promise<readonly string[]> {
  return (await load()).earlier.map(({ value }) => value.map(({ text }) => text).join());
}

test('a compacted log has the sets as they were before each change', async () => {
  await change({ a: 'a1', b: 'b1' });
  await change({ a: 'a2', b: undefined });
  await change({ a: 'a3', c: 'c1' });
  expect(await earlierTexts()).toEqual(['', 'a1,b1', 'a2']);
  expect((await load()).all.map(({ text }) => text)).toEqual(['a3', 'c1']);
});

test('only the last 16 changes are kept', async () => {
  for (let version = 0; version <= 40; version++) await change({ a: String(version) });
  expect(await earlierTexts()).toEqual(Array.from({ length: 16 }, (_, at) => String(24 + at)));
  expect(storage.partition(TOPIC, 0).records).toHaveLength(17);
});

test('sets that are too large to be kept together are still changed', async () => {
  const noiseOf = (name: string): string =>
    Array.from({ length: 20_000 }, (_, at) => createHash('sha256').update(`${name}${at}`).digest('base64')).join('');
  await change({ a: noiseOf('a'), b: noiseOf('b') });
  await change({ a: 'a2', b: 'b2' });
  expect((await load()).all.map(({ text }) => text)).toEqual(['a2', 'b2']);
});

test('a damaged record of earlier sets is passed over', async () => {
  await change({ a: 'a1' });
  await log.append([{ topic: TOPIC, partition: 0, key: Buffer.from('earlier_sets//0'), value: Uint8Array.of(1) }]);
  expect(await earlierTexts()).toEqual(['a1']);
});

test('a release that knows no earlier sets does not take them for present ones', async () => {
  await change({ a: 'a1' });
  await change({ a: 'a2' });
  expect(storage.partition(TOPIC, 0).records.filter((record) => ruleSetRecord.decode(record).ok)).toHaveLength(1);
});
