import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { crc32c } from '@tandem/runtime/crc32c';
import { tempDir, type TempDir } from '@tandem/testing';

import { Segment } from '../../../src/embedded/files/segment.ts';
import { type EmbeddedLog, openEmbeddedLog } from '../../../src/embedded/index.ts';
import { readBack, sample, SAMPLES } from '../support.ts';

/** They fill a small first batch, a whole one and a part of a third. */
const TEXTS = Array.from({ length: 60 }, (_, at) => `record ${at}.`);

let directory: TempDir;
let log: EmbeddedLog;

beforeEach(async () => {
  directory = tempDir('log-read-ahead');
  log = await openEmbeddedLog({ path: directory.path, housekeepingMs: Infinity });
  await log.createTopics([SAMPLES]);
  await log.append(TEXTS.map((text) => sample(text, 100_000)));
});

afterEach(async () => {
  jest.restoreAllMocks();
  await log.close();
  await directory.remove();
});

test('the thread pool reads the full batches of a backlog, and not the end of a partition', async () => {
  const fetch = jest.spyOn(Segment.prototype, 'fetch');
  expect([...(await readBack(log, SAMPLES.name)).texts.values()]).toEqual(TEXTS);
  const offsets = fetch.mock.calls.flatMap(([entries]) => entries.map(({ offset }) => offset));
  expect([offsets.includes(20), offsets.includes(59)]).toEqual([true, false]);
});

test.each([
  ['near', 20_000, 1],
  ['far', 200_000, 40],
])('records that are %s apart come whole from the thread pool', async (_, gapBytes, readsPerBatch) => {
  const mixed = { ...SAMPLES, name: 'mixed' };
  await log.createTopics([mixed]);
  for (const text of TEXTS) await log.append([{ ...sample(text, 100_000), topic: mixed.name }, sample('x', gapBytes)]);
  const fetch = jest.spyOn(Segment.prototype, 'fetch');
  const read = jest.spyOn(Segment.prototype, 'read');
  expect([...(await readBack(log, mixed.name)).texts.values()]).toEqual(TEXTS);
  expect(Math.round(fetch.mock.calls.length / readsPerBatch)).toBe(1);
  const [entry, , fetched] = read.mock.calls.find(([{ offset }]) => offset === 20) ?? [];
  expect(entry?.crc).toBe(crc32c(fetched ?? ''));
});

test('a record that the thread pool has read is checked like any other', async () => {
  const [file = ''] = readdirSync(directory.path).filter(
    (name) => name.endsWith('.log') && readFileSync(join(directory.path, name)).includes('record 20.'),
  );
  const bytes = readFileSync(join(directory.path, file));
  bytes.write('R', bytes.indexOf('record 20.'));
  writeFileSync(join(directory.path, file), bytes);
  const { texts, lost } = await readBack(log, SAMPLES.name);
  expect([[...texts.values()], lost]).toEqual([TEXTS.toSpliced(20, 1), [20]]);
});

test('what the thread pool fails to read is read again', async () => {
  jest.spyOn(Segment.prototype, 'fetch').mockResolvedValue([]);
  expect([...(await readBack(log, SAMPLES.name)).texts.values()]).toEqual(TEXTS);
});
