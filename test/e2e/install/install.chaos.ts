import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { testDemo, testInstalledTandem } from './installed-tandem.ts';
import { COMMAND_MS, User } from './user.ts';

jest.setTimeout(2 * COMMAND_MS);

const author = new User();
let tarball: string;
let demoOutput: string;
let npxOutput: string;

// One checkout serves the demo and the tarball. The image's build packs a checkout in which nothing is installed.
beforeAll(async () => {
  author.copySources();
  demoOutput = await author.run('npm', ['run', 'demo']);
  npxOutput = await author.run('npx', ['--offline', 'tandem', '--version']);
  tarball = await author.pack('abc1234');
});

test('npm run demo installs, builds and passes in a fresh checkout, where npx then finds tandem', () => {
  expect(demoOutput).toMatch(/Installing.*Building.*All checks passed/su);
  expect(npxOutput).toContain('(commit unknown)');
});

test('the tarball is built without the compiler and the test tools', () => {
  const tools = ['rolldown', 'typescript', 'jest', 'nx', 'testcontainers', 'playwright-core'];
  expect(tools.filter((name) => existsSync(join(author.home, 'node_modules', name)))).toEqual(['rolldown']);
});

describe('the tarball, installed in an empty folder', () => {
  const user = new User();
  beforeAll(() => user.install('local', tarball));

  testInstalledTandem(user, () => 'abc1234');
});

describe('the tarball, installed globally', () => {
  const user = new User();
  beforeAll(() => user.install('global', tarball));

  testInstalledTandem(user, () => 'abc1234');
  testDemo(user);
});

test('on an older Node.js, the tarball says which version it needs', async () => {
  const user = new User();
  await user.install('global', tarball);
  await user.install('global', `node-${process.platform}-${process.arch}@24.24.0`);
  await expect(user.run('tandem', ['--version'])).rejects.toThrow(
    /Node\.js 26\.15 or newer is needed, but .* is v24\.24\.0/u,
  );
});
