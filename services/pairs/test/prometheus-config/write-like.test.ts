import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { writeLike } from '../../src/prometheus-config/write-like.ts';

const root = tempDir('write-like');
afterAll(() => root.remove());

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

function baseWith(mode: string, folderMode: string): string {
  const folder = join(root.path, `base-${mode}-${folderMode}`);
  const base = join(folder, 'prometheus.yml');
  mkdirSync(folder, { recursive: true });
  writeFileSync(base, '');
  chmodSync(base, mode);
  chmodSync(folder, folderMode);
  return base;
}

test.each([
  ['600', '755', '600', '700'],
  ['640', '755', '640', '750'],
  ['644', '755', '644', '755'],
  ['666', '755', '644', '755'],
  ['644', '750', '640', '750'],
  ['644', '700', '600', '700'],
])('a base with mode %s in a folder with %s gives files with %s in a folder with %s', (mode, above, file, folder) => {
  const output = join(root.path, `output-${mode}-${above}`);
  writeLike(baseWith(mode, above), output, new Map([['a.yml', 'text']]));
  expect([modeOf(join(output, 'a.yml')), modeOf(output)]).toEqual([file, folder]);
});

test('a file of an earlier run becomes as private as the base is now', () => {
  const output = join(root.path, 'again');
  writeLike(baseWith('644', '755'), output, new Map([['a.yml', 'open']]));
  writeLike(baseWith('600', '755'), output, new Map([['a.yml', 'private']]));
  const file = join(output, 'a.yml');
  expect([readdirSync(output), modeOf(file), readFileSync(file, 'utf8')]).toEqual([['a.yml'], '600', 'private']);
});
