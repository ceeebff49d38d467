import { appendFile, cp, symlink } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { runToEnd } from '../../src/launch/process.ts';
import { tempDir } from '../../src/launch/temp-dir.ts';
import { ROOT } from '../../src/runner/command.ts';

const PRINT_HASHES = `
import(${JSON.stringify(join(ROOT, 'libs/testing/dist/runner/result-cache.js'))})
  .then(({ hashPackages }) => hashPackages())
  .then((hashes) => console.log(JSON.stringify(Object.fromEntries(hashes))));`;

const copy = tempDir('workspace');
let before: Record<string, string> = {};

/** Names the packages of the copy whose hashes differ from those of the last call. */
async function changedPackages(): Promise<string[]> {
  const env = { NX_DAEMON: 'false', NX_ISOLATE_PLUGINS: 'false', NX_WORKSPACE_ROOT_PATH: copy.path };
  const { output } = await runToEnd({
    name: 'nx',
    command: process.execPath,
    args: ['--eval', PRINT_HASHES],
    cwd: copy.path,
    env,
  });
  const hashes = JSON.parse(/^\{.*$/m.exec(output)?.[0] ?? output) as Record<string, string>;
  const changed = Object.keys(hashes).filter((folder) => hashes[folder] !== before[folder]);
  before = hashes;
  return changed.sort();
}

beforeAll(async () => {
  const filter = (path: string): boolean => !/\/(?:node_modules|dist|data|\.git|\.nx)$/.test(path.slice(ROOT.length));
  await cp(ROOT, copy.path, { recursive: true, filter });
  await symlink(join(ROOT, 'node_modules'), join(copy.path, 'node_modules'));
  await changedPackages();
});
afterAll(() => copy.remove());

test('a change to a source file reaches the packages that import it, start it or read it', async () => {
  await appendFile(join(copy.path, 'services/forward/src/index.ts'), '\n');
  const changed = await changedPackages();
  expect(changed).toEqual(
    expect.arrayContaining(['services/forward', 'services/tandem', 'test', 'services/alerts', 'libs/runtime']),
  );
  expect(changed).not.toContain('services/dedup');
});

test('a new test reaches only its own package, and this one, which reads all tests', async () => {
  await appendFile(join(copy.path, 'services/forward/test/new.test.ts'), '\n');
  expect(await changedPackages()).toEqual(['libs/testing', 'services/forward']);
});
