import { expect, jest, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { Contents } from '../../../src/embedded/journal/contents.ts';
import { Journal } from '../../../src/embedded/journal/journal.ts';
import { Space } from '../../../src/embedded/space/space.ts';
import { LogError } from '../../../src/log-error.ts';

const ROOMY = { bsize: 4096, blocks: 100_000, bavail: 90_000, files: 1000, ffree: 500 };

function emptyJournal(): Journal {
  const path = 'no-such-folder';
  const [onPublish, onForeignCommit, onDamage] = [jest.fn(), jest.fn(), jest.fn()];
  const journal = new Journal({
    path,
    isReadOnly: false,
    now: Date.now,
    segmentBytes: () => 0,
    onPublish,
    onForeignCommit,
    onDamage,
  });
  journal.contents = new Contents({ path, has: () => false, onDamage });
  return journal;
}

test.each([
  { lack: { ffree: 0 }, remedy: 'no free inodes', relief: ROOMY },
  { lack: { ffree: 0 }, remedy: 'no free inodes', relief: { ...ROOMY, files: 0, ffree: 0 } },
  { lack: { bavail: 0 }, remedy: 'remove other files from the disk, or enlarge it', relief: ROOMY },
])('a disk with $lack is one outage, whose remedy is not a consumer', ({ lack, remedy, relief }) => {
  let disk = { ...ROOMY, ...lack };
  const error = jest.fn();
  const fullness: boolean[] = [];
  const space = new Space(
    {
      path: 'no-such-folder',
      logger: { ...NO_LOGGER, error },
      maxBytes: Infinity,
      maxWaitingBytes: Infinity,
      onDiskFull: (isFull) => fullness.push(isFull),
    },
    { journal: emptyJournal(), queuedBytes: () => 0, makeRoom: () => true, statfs: () => disk },
  );
  for (let i = 0; i < 3; i++) {
    space.onWriteFailed(new LogError('full', 'no space'));
    space.checkRoom();
  }
  expect(fullness).toEqual([true]);
  expect(space.isDiskExhausted).toBe(true);
  expect(error.mock.calls).toMatchObject([[{ remedy: expect.stringContaining(remedy) }, expect.anything()]]);

  disk = relief;
  space.measure();
  space.checkRoom();
  expect(fullness).toEqual([true, false]);
  expect(space.isDiskExhausted).toBe(false);
});
