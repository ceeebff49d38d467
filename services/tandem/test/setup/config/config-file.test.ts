import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';

import { ConfigFile } from '../../../src/setup/config/config-file.ts';

const folder = tempDir('config-file');
const STORAGE = `storage:\n  path: ${folder.path}\n`;
const GOOD = `${STORAGE}log: { level: debug }\nlease: { redis: { password_file: password } }\n`;

function open(text: string, argv: readonly string[] = [], name = 'tandem.yaml'): ConfigFile {
  const file = join(folder.path, name);
  writeFileSync(file, text);
  return new ConfigFile(() => ({ file, argv, env: {} }));
}

beforeAll(() => {
  writeFileSync(join(folder.path, 'password'), 'hunter2');
  open(GOOD).accept(NO_LOGGER);
});
afterAll(() => folder.remove());

test.each<[string, string, readonly string[]]>([
  ['an unknown key', `${STORAGE}log: { levle: warn }`, []],
  ['a missing bracket', `${STORAGE}log: { level: warn`, []],
  ['an open quote above the storage', `log: { level: 'warn }\n${STORAGE}`, []],
  ['a missing colon above the storage', `log\n${STORAGE}`, []],
  ['anything, if a flag names the storage', '[', [`--storage.path=${folder.path}`]],
])('the last good version stands in for a file with %s', (_, text, argv) => {
  const { loaded, lastGood } = open(text, argv);
  expect(loaded.config.log.level).toBe('debug');
  expect(lastGood.refusal).toMatchObject({ isStopped: false, paths: [loaded.file] });
});

test('it does not excuse a wrong flag, or another file', () => {
  expect(() => open(GOOD, ['--log.levle=warn'])).toThrow('unknown flag');
  expect(() => open(`${STORAGE}lgo: {}`, [], 'other.yaml')).toThrow('unknown key');
});

test('only its owner can read the copy, which has no secret from another file', () => {
  const copies = readdirSync(join(folder.path, 'last-good')).map((name) => join(folder.path, 'last-good', name));
  expect(copies.map((copy) => statSync(copy).mode & 0o777)).toEqual([0o600]);
  expect(copies.map((copy) => readFileSync(copy, 'utf8')).join()).not.toContain('hunter2');
});

test('a missing alertmanager.yml does not make the configuration invalid', () => {
  expect(open(`${STORAGE}alerts: { config_file: none.yml }`).lastGood.refusal).toBeUndefined();
});
