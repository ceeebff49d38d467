import { expect, test } from '@jest/globals';
import { HEADER } from '@tandem/records';

import { Transaction } from '../../src/output/transaction.ts';

test('the mean time of a transaction’s samples goes by size, and leaves out records without a time', () => {
  const transaction = new Transaction(0, 0);
  const pass = (bytes: number, headers: Record<string, string>): void =>
    transaction.pass({ offset: transaction.next, timestampMs: 0, key: null, value: new Uint8Array(bytes), headers });
  pass(30, { [HEADER.maxTimestampMs]: '1000' });
  pass(50, {});
  pass(10, { [HEADER.maxTimestampMs]: '5000' });
  expect(transaction).toMatchObject({ next: 3, inputBytes: 90, datedBytes: 40, meanSampleMs: 2000 });
});
