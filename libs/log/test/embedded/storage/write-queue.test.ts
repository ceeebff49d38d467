import { expect, test } from '@jest/globals';

import { commitError } from '../../../src/embedded/storage/write-queue.ts';

const failure = (message: string, code?: number): Error => Object.assign(new Error(message), { code });

test.each([
  ['no space left', failure('No space left on device', 28), 'full'],
  ['a quota', failure('Disk quota exceeded', 122), 'full'],
  ['a limit on the size of files', failure('File too large', 27), 'full'],
  ['a full LMDB map', failure('MDB_MAP_FULL: Environment mapsize limit reached'), 'full'],
  ['anything else', failure('Bad file descriptor', 9), 'unavailable'],
])('classifies a commit failure caused by %s', async (_what, cause, reason) => {
  const rejected = Promise.reject(cause);
  const asThrown = Object.assign(new Error('Commit failed'), { commitError: rejected });
  await expect(commitError(asThrown, '/')).resolves.toMatchObject({
    reason,
    message: expect.stringContaining(cause.message),
  });
});
