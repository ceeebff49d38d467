// Each version of npm builds a package from git in its own way.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { ROOT } from '@tandem/testing';

import { type GitServer, serveOverHttps } from './git-server.ts';
import { IMAGE_NODE, testInstalledTandem } from './installed-tandem.ts';
import { COMMAND_MS, User } from './user.ts';

jest.setTimeout(2 * COMMAND_MS);

const author = new User();
let repository: { url: string; commit: string };

beforeAll(async () => {
  author.copySources();
  repository = await author.commit();
});

describe('a git URL, installed globally by this machine’s npm over an earlier install', () => {
  const user = new User();
  beforeAll(async () => user.install('global', await author.pack('abc1234')));
  beforeAll(() => user.install('global', repository.url));

  testInstalledTandem(user, () => repository.commit);
});

describe('a git+https URL, installed globally by npm 12', () => {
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
