import { expect, test } from '@jest/globals';

import { rackFindings } from '../../src/findings/rack.ts';

test('a rack is named beside those of the brokers, unless it is one of them', () => {
  const racks = new Set(['euw1-az2', 'euw1-az1']);
  expect(rackFindings('euw1-az1', racks)).toEqual([]);
  expect(rackFindings('eu-west-1a', racks)[0]?.remedy).toContain('are in euw1-az1, euw1-az2.');
});
