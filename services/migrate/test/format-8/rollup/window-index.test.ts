import { expect, test } from '@jest/globals';
import type { OutgoingRecord, RecordHeaders } from '@tandem/log';
import { PartIndex } from '@tandem/rollup/parts';

import { type OldWindowPart, oldWindowPartRecord } from '../../../src/format-8/rollup/old-records.ts';
import { windowIndexStep } from '../../../src/format-8/rollup/window-index.ts';
import { type OldLog, oldLog } from '../../support/old-log.ts';
import { runInterrupted } from './interrupted.ts';

const TOPIC = 'tandem.window-index';
const PART = { stage: 'source', layout: 0, partition: 0, writer: 'rollup', level: 0, keepMs: 1 };

function entryOf(fromMs: number, fields: Partial<OldWindowPart> = {}, headers: RecordHeaders = {}): OutgoingRecord {
  const { value } = oldWindowPartRecord.encode({
    ...PART,
    fromMs,
    fromOffset: 0,
    untilOffset: 0,
    records: 1,
    ...fields,
  });
  return { topic: TOPIC, partition: 0, key: Buffer.from(`part${fromMs}`), value, headers };
}

async function migrated(old: OldLog): Promise<PartIndex> {
  const index = new PartIndex(await old.migrate(windowIndexStep), TOPIC);
  await index.refresh(old.signal);
  return index;
}

test('a part keeps its size and what it says of its save', async () => {
  const old = await oldLog();
  const save = {
    selectors: ['x'],
    until: 9,
    appendedMs: 8,
    wholeFromMs: 7,
    marks: [{ offset: 1, streamMs: 2 }],
    streamMs: 3,
  };
  await old.log.append([entryOf(0, { stage: 'saved' }, { 'part-bytes': '70', save: JSON.stringify(save) })]);
  expect([...(await migrated(old)).parts]).toMatchObject([
    { stage: 'saved', bytes: 70, save: { ...save, from: null } },
  ]);
});

test('the records of parts without a size count like those of the newest one', async () => {
  const old = await oldLog();
  const pieces = ['part2/0', 'other/0', 'part2/1'].map((key) => ({
    key: Buffer.from(key),
    value: new Uint8Array(300),
  }));
  await old.log.append(pieces.map((piece) => ({ ...piece, topic: old.topic('windows'), partition: 0 })));
  await old.log.append([entryOf(1, { records: 5 }), entryOf(2, { records: 2, untilOffset: 3 })]);
  expect(Array.from((await migrated(old)).parts, ({ bytes }) => bytes)).toEqual([1500, 600]);
});

test.each([0, 1, 2, 3, 4].flatMap((records) => [1, 3].map((before) => [records, before] as const)))(
  'after a kill at %d records, parts keep their order, and the first %d stay deleted',
  async (records, before) => {
    const old = await oldLog();
    const deletion = new PartIndex(old.log, TOPIC).deletionRecord(100, 100);
    await old.log.append([entryOf(3), entryOf(1), entryOf(2)].toSpliced(before, 0, deletion));
    await runInterrupted(windowIndexStep, old, records);
    await old.migrate(windowIndexStep);
    const { length } = await old.records('window-index');
    const index = await migrated(old);
    const parts = [...index.parts].sort((a, b) => a.sequence - b.sequence);
    expect(parts.map(({ fromMs }) => fromMs)).toEqual([3, 1, 2]);
    expect(parts.map((part) => index.isDeleted(part))).toEqual([true, before === 3, before === 3]);
    expect(await old.records('window-index')).toHaveLength(length);
  },
);
