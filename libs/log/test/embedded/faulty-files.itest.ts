import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';
import { memoryDir, runToEnd } from '@tandem/testing';

const WHOLE = { texts: 'one!two!three!', lost: [], damage: 0, hadFaults: true };

let outcomes: Record<string, unknown>;

beforeAll(async () => {
  const directory = memoryDir('log-faulty');
  const args = [join(import.meta.dirname, 'child/faulty-files.ts'), directory.path];
  const { output } = await runToEnd({ name: 'faulty-files', command: process.execPath, args });
  await directory.remove();
  outcomes = JSON.parse(output) as Record<string, unknown>;
});

test.each(['read', 'verify', 'repair', 'backup', 'head', 'journal'])(
  'reads that fail for a while lose nothing: %s',
  (name) => expect(outcomes[name]).toEqual(WHOLE),
);

test('a record that stays unreadable is skipped and reported', () => {
  expect(outcomes['lasting']).toEqual({ texts: 'one!three!', lost: [1], damage: 1, hadFaults: true });
});

test('the log opens although every listing of its folder is out of date', () => {
  expect(outcomes['listing']).toEqual(WHOLE);
});
