import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { markIfNew } from '@tandem/admin/log/storage-folder';
import { tempDir } from '@tandem/testing';

import { loadServiceConfig } from '../../../src/setup/config/load.ts';
import { leftBehindProblems, storagePlace } from '../../../src/setup/config/storage-place.ts';

const root = tempDir('storage-place');
afterAll(() => root.remove());

test.each<[string, readonly string[], Record<string, string>, string]>([
  ['storage: { path: kept }', [], {}, join(root.path, 'kept')],
  ['storage: { path: /var/kept }', [], {}, '/var/kept'],
  ['storage: { path: kept }', ['--storage.path=flag'], {}, 'flag'],
  ['storage: { path: kept }', [], { TANDEM_STORAGE_PATH: 'variable' }, 'variable'],
])('%j with the flags %j and the variables %j has its log in %s', (text, argv, env, path) => {
  const file = join(root.path, 'tandem.yaml');
  writeFileSync(file, text);
  expect(loadServiceConfig({ file, argv, env }).config.storage.path).toBe(path);
});

test.each([undefined, '/dev/stdin', '/dev/fd/63', '/dev/null'])(
  '%s has no folder that the path could follow',
  (file) => {
    expect(storagePlace('data', file)).toBe('data');
  },
);

type Contents = 'nothing' | 'an old log' | 'a new log';

function folderWith(name: string, contents: Contents): string {
  const folder = join(root.path, name);
  if (contents === 'nothing') return folder;
  if (contents === 'a new log') markIfNew(folder);
  mkdirSync(join(folder, 'log'), { recursive: true });
  writeFileSync(join(folder, 'log', 'head'), '');
  return folder;
}

test.each<[Contents, Contents, number]>([
  ['nothing', 'nothing', 0],
  ['nothing', 'an old log', 0],
  ['an old log', 'nothing', 1],
  ['a new log', 'nothing', 1],
  ['an old log', 'an old log', 1],
  ['an old log', 'a new log', 1],
  ['a new log', 'a new log', 0],
])('%s in the working directory and %s beside the file make %i problems', (here, beside, count) => {
  const written = folderWith(`here ${here} ${beside}`, here);
  const problems = leftBehindProblems(written, folderWith(`beside ${here} ${beside}`, beside));
  expect(problems.map(({ message }) => message.includes(`storage: { path: '${written}' }`))).toEqual(
    Array.from({ length: count }, () => true),
  );
});

test('a link to the old log leaves nothing behind', () => {
  const written = folderWith('linked', 'an old log');
  symlinkSync(written, join(root.path, 'link'));
  expect(leftBehindProblems(written, join(root.path, 'link'))).toEqual([]);
});
