import { expect, test } from '@jest/globals';

import { inodeFindings } from '../../../src/operations/health/stores.ts';

test('a disk that is out of inodes fails, unless it does not count them', () => {
  expect(inodeFindings('/data', { files: 60, ffree: 0 })).toMatchObject([
    { health: 'failing', problem: expect.stringContaining('(/data) is out of inodes') },
  ]);
  expect(inodeFindings('/data', { files: 60, ffree: 30 })).toEqual([]);
  expect(inodeFindings('/data', { files: 0, ffree: 0 })).toEqual([]);
});
