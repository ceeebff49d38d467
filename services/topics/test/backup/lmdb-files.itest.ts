import { appendFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { isInherited } from '@tandem/admin/log/storage-folder';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';

import { backUp, restore } from '../../src/backup/backup.ts';
import type { TopicsConfig } from '../../src/config.ts';
import { CONFIG } from '../layout/layout-fixture.ts';

const folder = tempDir('lmdb-files');
afterAll(() => folder.remove());

const at = (...names: readonly string[]): string => join(folder.path, ...names);
const configOf = (name: string): TopicsConfig => ({ ...CONFIG, storage: { path: at(name) } });

function writeOldFolder(name: string): void {
  for (const part of ['log', 'leases']) {
    mkdirSync(at(name, part), { recursive: true });
    writeFileSync(at(name, part, 'data.mdb'), `the ${part}`);
  }
}

test('the folder of one of the first releases is backed up and restored byte for byte', async () => {
  writeOldFolder('old');
  await backUp(configOf('old'), at('backup'), false, NO_LOGGER);
  await restore(configOf('restored'), at('backup'), NO_LOGGER);
  for (const part of ['log', 'leases']) {
    expect(readdirSync(at('restored', part))).toEqual(['data.mdb']);
    expect(readFileSync(at('restored', part, 'data.mdb'), 'utf8')).toBe(`the ${part}`);
  }
  expect(isInherited(at('restored'))).toBe(true);
});

test('such a folder is not backed up while a process writes to it', async () => {
  writeOldFolder('running');
  const writing = setInterval(() => appendFileSync(at('running/log/data.mdb'), '.'), 100);
  const copying = backUp(configOf('running'), at('refused'), false, NO_LOGGER).finally(() => clearInterval(writing));
  await expect(copying).rejects.toThrow('stop Tandem first');
  expect(readdirSync(at('refused'))).toEqual([]);
});

test('nor is one whose conversion has yet to put its files in place', async () => {
  writeOldFolder('half');
  mkdirSync(at('half/log/converted'));
  await expect(backUp(configOf('half'), at('none'), false, NO_LOGGER)).rejects.toThrow('tandem migrate');
});
