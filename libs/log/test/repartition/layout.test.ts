import { expect, test } from '@jest/globals';

import type { LogLayout, LogRecord, ReadRequest, RecordBatch } from '../../src/index.ts';
import { layoutRecord, waitForOtherLayout } from '../../src/repartition/stored-layout.ts';

const layoutOf = (version: number): LogLayout => ({
  version,
  partitions: 2 ** version,
  past: [],
  spread: [],
  fixedPartitions: {},
});

/** A `layout` topic that returns one record per batch, as separate Kafka segments do, and then blocks. */
function layoutsOf(versions: readonly number[]) {
  const records = versions.map((version, offset): LogRecord => {
    const { key, value } = layoutRecord('layout', layoutOf(version));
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

test('older layouts are not reported as a change', async () => {
  const { log, atEnd } = layoutsOf([1, 2, 3]);
  const ended = new AbortController();
  const change = waitForOtherLayout(log, 'layout', layoutOf(3), ended.signal);
  await Promise.race([atEnd, change]);
  ended.abort();
  await expect(change).resolves.toBeUndefined();
});

test('a newer layout is reported as a change', async () => {
  const { log } = layoutsOf([1, 2, 3]);
  const change = waitForOtherLayout(log, 'layout', layoutOf(2), new AbortController().signal);
  await expect(change).resolves.toMatchObject({ version: 3 });
});

test('the first layout of a log that was made anew is reported as a change', async () => {
  const { log } = layoutsOf([0]);
  const change = waitForOtherLayout(log, 'layout', layoutOf(2), new AbortController().signal);
  await expect(change).resolves.toMatchObject({ version: 0 });
});
