import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';

import { closeToOthers } from '../../src/log/private-files.ts';

const root = tempDir('private-files');
afterAll(() => root.remove());

/** Makes folders and files with octal modes, closes the first, and returns their modes. A folder's name ends in a slash. */
function modesAfter(name: string, modes: Readonly<Record<string, string>>): Record<string, string> {
  const folder = join(root.path, name);
  for (const [path, mode] of Object.entries(modes)) {
    if (path.endsWith('/')) mkdirSync(join(folder, path), { recursive: true });
    else writeFileSync(join(folder, path), '');
    chmodSync(join(folder, path), mode);
  }
  closeToOthers(folder, NO_LOGGER);
  const modeOf = (path: string): string => (statSync(join(folder, path)).mode & 0o7777).toString(8);
  return Object.fromEntries(Object.keys(modes).map((path) => [path, modeOf(path)]));
}

test.each([
  [
    'the folder of an earlier release is closed',
    { './': '755', 'log/': '755', 'alerts/': '755', 'alerts/a@b/': '755', silences: '644', 'clustered@': '644' },
    { './': '700', 'log/': '700', 'alerts/': '700', silences: '600' },
  ],
  [
    'in a folder with other contents, only the data is closed',
    { './': '755', 'log/': '755', 'alerts/': '755', 'alerts/rules.yml': '644' },
    { './': '755', 'log/': '700', 'alerts/': '755' },
  ],
  ['a folder that all users share stays open', { './': '1777', 'log/': '755' }, { './': '1777', 'log/': '700' }],
  ['a group that was let in stays', { './': '750', 'log/': '750' }, { './': '750', 'log/': '750' }],
  ['a volume keeps its fsGroup', { './': '2775', 'log/': '2775' }, { './': '2770', 'log/': '2770' }],
])('%s', (name, before, after) => {
  expect(modesAfter(name, before)).toMatchObject(after);
});
