import { expect, test } from '@jest/globals';

import { judgeRemainder } from '../../src/catch-up/catch-up.ts';
import type { ReplicaSlice } from '../../src/catch-up/replica-reader.ts';

/** Yields 1 MiB slices without matching records. */
async function* slices(count: number, read: () => void): AsyncGenerator<ReplicaSlice> {
  for (let i = 0; i < count; i++) {
    read();
    yield await Promise.resolve({ records: [], clockMs: 0, next: (i + 1) * 10, bytes: 1_048_576 });
  }
}

test.each([
  [3, 3, 100],
  [100, 4, 40],
])('with %d MiB remaining, a step reads %d MiB and reaches offset %d', async (count, expected, reached) => {
  let reads = 0;
  const rest = slices(count, () => reads++);
  expect(await judgeRemainder(rest, 100, () => Promise.resolve())).toBe(reached);
  expect(reads).toBe(expected);
});
