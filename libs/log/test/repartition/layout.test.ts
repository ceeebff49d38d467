import { expect, test } from '@jest/globals';

import type { LogRecord, ReadRequest, RecordBatch } from '../../src/index.ts';
import { layoutRecord, waitForNewerLayout } from '../../src/repartition/layout.ts';

/** A `layout` topic that returns one record per batch, as separate Kafka segments do, and then blocks. */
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

test('older layouts are not reported as a change', async () => {
  const { log, atEnd } = layoutsOf([1, 2, 3]);
  const ended = new AbortController();
  const change = waitForNewerLayout(log, 'layout', 3, ended.signal);
  await Promise.race([atEnd, change]);
  ended.abort();
  await expect(change).resolves.toBeUndefined();
});

test('a newer layout is reported as a change', async () => {
  const { log } = layoutsOf([1, 2, 3]);
  const change = waitForNewerLayout(log, 'layout', 2, new AbortController().signal);
  await expect(change).resolves.toMatchObject({ version: 3 });
});
