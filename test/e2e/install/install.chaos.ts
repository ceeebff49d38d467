import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { ROOT } from '@tandem/testing';

import { type GitServer, serveOverHttps } from './git-server.ts';
import { IMAGE_NODE, testDemo, testInstalledTandem } from './installed-tandem.ts';
import { User } from './user.ts';

const author = new User();
let repository: { url: string; commit: string };
let tarball: string;

beforeAll(async () => {
  author.copySources();
  repository = await author.commit();
  tarball = await author.pack('abc1234');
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

describe('the tarball, installed globally on Node.js 22', () => {
  const version = '22.24.0';
  const user = new User();
  beforeAll(async () => {
    await user.install('global', `node-${process.platform}-${process.arch}@${version}`);
    await user.install('global', tarball);
  });

  test('runs on that version', async () => {
    expect(await user.run('node', ['--version'])).toBe(`v${version}`);
  });
  testInstalledTandem(user, () => 'abc1234');
  testDemo(user);
});

describe('a global install from git that replaces an earlier one', () => {
  const user = new User();
  beforeAll(() => user.install('global', tarball));
  beforeAll(() => user.install('global', repository.url));

  testInstalledTandem(user, () => repository.commit);
});

describe('a git URL, installed globally by npm 10, which comes with Node.js 20 and 22', () => {
  const user = new User();
  beforeAll(async () => {
    await user.install('global', 'npm@10.9.11');
    assert.equal(await user.run('npm', ['--version']), '10.9.11');
    await user.install('global', repository.url);
    await user.run('npm', ['uninstall', '--global', 'npm']);
  });

  testInstalledTandem(user, () => repository.commit);
});

describe('a git+https URL, installed globally by npm 12 on Node.js 24', () => {
  const user = new User();
  let server: GitServer;
  beforeAll(async () => {
    server = await serveOverHttps(author.home);
    await user.run('git', ['config', '--global', 'http.sslCAInfo', server.caFile]);
    await user.install('global', `node-${process.platform}-${process.arch}@${IMAGE_NODE}`);
    await user.install('global', 'npm@12.2.3');
    assert.equal(await user.run('npm', ['--version']), '12.2.3');
  });
  beforeAll(async () => {
    await assert.rejects(user.install('global', server.url), /EALLOWGIT/u);
    await user.install('global', '--allow-git=root', server.url);
    await user.run('npm', ['uninstall', '--global', 'npm']);
  });
  afterAll(() => server.stop());

  test('runs on the version of the image', async () => {
    const major = /^FROM node:(\d+)/mu.exec(readFileSync(join(ROOT, 'deploy/Dockerfile'), 'utf8'))?.[1];
    expect(await user.run('node', ['--version'])).toMatch(new RegExp(`^v${major}\\.`, 'u'));
  });
  testInstalledTandem(user, () => repository.commit);
});

test('npm run demo installs, builds and passes in a fresh checkout, where npx then finds tandem', async () => {
  const user = new User();
  user.copySources();
  expect(await user.run('npm', ['run', 'demo'])).toMatch(/Installing.*Building.*All checks passed/su);
  expect(await user.run('npx', ['--offline', 'tandem', '--version'])).toContain('(commit unknown)');
});
