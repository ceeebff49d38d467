import { describe, expect, test } from '@jest/globals';
import { FORMAT, type Log, readLayout, readLayoutRecord, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';

import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, configOf, newLog, PREFIX, topic } from './layout-fixture.ts';

const TOPICS = topicSettings({ prefix: PREFIX, partitions: 2 });
const SILENCE = { topic: topic('silences'), partition: 0, key: Buffer.from('k'), value: Buffer.from('v') };

async function logWithLayout(stored: object | undefined): Promise<Log> {
  const log = new MemoryLog(new MemoryLogStorage());
  await log.createTopics(TOPICS);
  const value = stored === undefined ? null : Buffer.from(JSON.stringify(stored));
  await log.append([SILENCE, { topic: topic('layout'), partition: 0, key: Buffer.from('layout'), value }]);
  return withActiveLayout(log, CONFIG);
}

describe.each([
  ['no layout', undefined, 'run "tandem migrate"'],
  ['a layout without a format', { version: 0, partitions: 2, past: [] }, 'run "tandem migrate"'],
  ['a later format', { format: FORMAT + 1 }, `a later release has taken it to format ${FORMAT + 1}`],
])('a log with %s', (_, stored, words) => {
  test.each<[string, (log: Log) => Promise<unknown>]>([
    ['appended to', (log) => log.append([SILENCE])],
    ['read', (log) => Array.fromAsync(log.read({ topic: SILENCE.topic, partition: 0, from: 0, until: 1 }))],
    ['joined', (log) => log.join({ group: 'g', topics: [topic('samples')], onClaim: () => Promise.resolve() })],
    ['checked', (log) => log.checkTopics(TOPICS)],
    ['given topics', (log) => log.createTopics(TOPICS)],
  ])('cannot be %s', async (__, use) => {
    await expect(use(await logWithLayout(stored))).rejects.toThrow(words);
  });
});

test('a record of another program in the topic of the layout is named', async () => {
  const log = await newLog();
  await log.append([{ ...SILENCE, topic: topic('layout') }]);
  await expect(withActiveLayout(log, CONFIG).checkTopics(TOPICS)).rejects.toThrow('"tandem.layout" is not JSON');
});

test('the stored layout has no "past" at its top, so that earlier releases refuse it', async () => {
  const record = await readLayoutRecord(await newLog(), topic('layout'));
  expect(Object.keys(JSON.parse(Buffer.from(record?.value ?? []).toString()) as object)).toEqual(['format', 'layout']);
});

test('a log that has only served alerts keeps their partitions when it gets a pipeline with others', async () => {
  const log = new MemoryLog(new MemoryLogStorage());
  const ofAlerts = topicSettings({ prefix: PREFIX, partitions: 8 }).filter(({ name }) => /silences|layout/u.test(name));
  await withActiveLayout(log, CONFIG).createTopics(ofAlerts);
  await withActiveLayout(log, CONFIG).append([SILENCE]);
  const view = withActiveLayout(log, configOf({ big: 4 }));
  await view.createTopics(TOPICS);
  expect(await view.checkTopics(TOPICS)).toEqual([]);
  expect([await view.partitions(topic('silences')), await view.partitions(topic('samples'))]).toEqual([8, 2]);
  expect((await readLayout(log, topic('layout')))?.spread).toMatchObject([{ cluster: 'big' }]);
});
