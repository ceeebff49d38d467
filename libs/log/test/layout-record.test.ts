import { expect, test } from '@jest/globals';

import { type LogRecord, type ReadRequest, type RecordBatch } from '../src/index.ts';
import { layoutChange, layoutRecord } from '../src/layout/layout-record.ts';

/** A topic `layout` that gives each record in a batch of its own, as segments of different days do; then it waits. */
function layoutsOf(versions: readonly number[]) {
  const records = versions.map((version, offset): LogRecord => {
    const { key, value } = layoutRecord('layout', { version, partitions: 2 ** version, past: [] });
    return { offset, timestampMs: 0, key, value, headers: {} };
  });
  const waits: { reached: () => void } = { reached: () => undefined };
  const atEnd = new Promise<void>((resolve) => (waits.reached = resolve));
  async function* read({ from, signal }: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    for (const record of records.slice(from)) {
      yield { topic: 'layout', partition: 0, records: [record], nextOffset: record.offset + 1, end: records.length };
    }
    waits.reached();
    await new Promise((resolve) => signal?.addEventListener('abort', resolve, { once: true }));
  }
  const bounds = () => Promise.resolve({ start: 0, end: records.length });
  return { log: { read, bounds }, atEnd };
}

test('whoever goes by the newest layout is told of none, however those before it are read', async () => {
  const { log, atEnd } = layoutsOf([1, 2, 3]);
  const ended = new AbortController();
  const change = layoutChange(log, 'layout', { version: 3, signal: ended.signal });
  await Promise.race([atEnd, change]);
  ended.abort();
  await expect(change).resolves.toBeUndefined();
});

test('whoever goes by one from before is told of a newer one', async () => {
  const { log } = layoutsOf([1, 2, 3]);
  const change = layoutChange(log, 'layout', { version: 2, signal: new AbortController().signal });
  await expect(change).resolves.toMatchObject({ version: 3 });
});
