import { expect, test } from '@jest/globals';

import { remediesOf } from '../src/pages/pairs/remedies.ts';

const SILENT = { verdict: 'silent', health: 'failing', remedy: 'Check the replicas.' } as const;
const PINNED = { verdict: 'pinned', health: 'warning', remedy: 'Release the pin.' } as const;

test('a remedy is given once for all clusters that need it, and failures come first', () => {
  const silent = Array.from({ length: 40 }, () => ({ findings: [SILENT] }));
  expect(remediesOf([{ findings: [PINNED] }, ...silent, { findings: [] }])).toEqual([SILENT, PINNED]);
});
