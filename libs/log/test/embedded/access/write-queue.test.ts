import { expect, test } from '@jest/globals';

import { writeError } from '../../../src/embedded/access/write-queue.ts';

test.each([
  ['no space left', { code: 'ENOSPC' }, 'full'],
  ['a quota', { code: 'EDQUOT' }, 'full'],
  ['a quota that Node has no name for', { code: 'Unknown system error -122', errno: -122 }, 'full'],
  ['a limit on the size of files', { code: 'EFBIG' }, 'full'],
  ['anything else', { code: 'EIO' }, 'unavailable'],
])('classifies a commit failure caused by %s', (what, fields, reason) => {
  const error = writeError(Object.assign(new Error(what), fields), '/');
  expect(error).toMatchObject({ reason, message: expect.stringContaining(what) });
});
