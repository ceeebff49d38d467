import { expect, test } from '@jest/globals';

import { stretchesOf } from '../../../src/kafka/maintenance/stretches.ts';
import type { LogRecord } from '../../../src/record.ts';

async function* batchesOf(...batches: readonly (readonly number[])[]): AsyncGenerator<readonly LogRecord[]> {
  const value = new Uint8Array(100);
  for (const offsets of batches)
    yield await Promise.resolve(offsets.map((offset) => ({ offset, timestampMs: 0, key: null, value, headers: {} })));
}

test('records are divided at gaps and at the limit of size, and not where their batches end', async () => {
  const stretches = await Array.fromAsync(stretchesOf(batchesOf([2], [3, 5, 6], [], [7, 8, 10, 11, 12, 14]), 300));
  expect(stretches.map(({ offset, records, isCut }) => [offset, records.length, isCut])).toEqual([
    [2, 2, false],
    [5, 3, true],
    [8, 1, false],
    [10, 3, false],
    [14, 1, false],
  ]);
});
