import { expect, test } from '@jest/globals';

import { batchesOf } from '../../src/runner/batches.ts';

test.each([
  [1, [1]],
  [30, [30]],
  [31, [16, 15]],
  [70, [23, 24, 23]],
])('%i files of a package are each in one batch, and share none with another package', (count, sizes) => {
  const files = [...Array.from({ length: count }, (_, at) => `libs/a/test/${at}.test.ts`), 'libs/b/test/0.test.ts'];
  const batches = batchesOf(files);
  expect(batches.flatMap((batch) => batch.files)).toEqual(files);
  expect(batches.map((batch) => batch.files.length)).toEqual([...sizes, 1]);
  expect(new Set(batches.map(({ name }) => name)).size).toBe(batches.length);
});
