import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, test } from '@jest/globals';
import type { RequestHead } from '@tandem/runtime/server';
import { createLogger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { ROOT, tempDir } from '@tandem/testing';
import { compare } from 'bcryptjs';

import { AccessGuard } from '../src/guards/access-guard.ts';
import { WebFile } from '../src/guards/web-file.ts';
import { openSecurity } from '../src/open-security.ts';
import { kindOf } from '../src/requests/request-kind.ts';
import { consoleLimits, namedUsers } from '../src/users/roles.ts';
import { configFromText } from './config-text.ts';
import { HASH } from './web-files.ts';

const folder = tempDir('roles');
afterAll(() => folder.remove());

const users = path.join(folder.path, 'users.yml');
const noUsers = path.join(folder.path, 'empty.yml');
writeFileSync(users, `basic_auth_users: { alice: $2y$04$${'.'.repeat(53)} }`);
writeFileSync(noUsers, '{}');

describe('the roles are rejected', () => {
  test.each([
    [`config_file: ${users}, sending_users: [alice]`, 'required with web.sending_users'],
    [`config_file: ${users}, steering_users: [alice], sending_users: [alice]`, '"alice" is also in web.steering_users'],
    [`config_file: ${noUsers}, steering_users: [], sending_users: []`, 'empty.yml" has no basic_auth_users'],
    ['steering_users: [alice], sending_users: []', 'web.config_file, which defines the users, is not set'],
  ])('with problem %#', async (web, problem) => {
    await expect(open(`web: { ${web} }`)).rejects.toThrow(problem);
  });
});

async function open(config: string): Promise<AccessGuard> {
  const logger = createLogger({ level: 'error', format: 'logfmt' });
  return openSecurity(configFromText(config), { logger, passwordWorker: new URL('file:///unused') });
}

const OF_BOB = 'ingest: { credentials: [{ username: bob, tenant: a }] }';

test.each([
  ['', 'web.config_file, which defines the users, is not set'],
  [`web: { config_file: ${noUsers} }`, 'empty.yml" has no basic_auth_users'],
])('a tenant’s user is rejected where the port would be open: %#', async (web, problem) => {
  await expect(open(`${web}\n${OF_BOB}`)).rejects.toThrow(problem);
});

describe('a name without a user', () => {
  test('is a warning at the start', async () => {
    const guard = await open(
      `web: { config_file: ${users}, steering_users: [alcie], sending_users: [toString] }\n${OF_BOB}`,
    );
    expect(guard.warnings.map((warning) => warning.split(' is no user of ')[0])).toEqual([
      'web.steering_users: "alcie"',
      'web.sending_users: "toString"',
      'ingest.credentials: "bob"',
    ]);
  });

  test('is logged once when the user is removed', () => {
    const file = path.join(folder.path, 'leaving.yml');
    const logged: unknown[] = [];
    writeFileSync(file, `basic_auth_users: { alice: ${HASH}, bob: ${HASH} }`);
    const options = { compare, namedUsers: namedUsers(configFromText(OF_BOB)) };
    const web = new WebFile(file, { ...NO_LOGGER, warn: ({ problem }) => logged.push(problem) }, options);
    expect(logged).toEqual([]);
    for (const others of ['', `, carol: ${HASH}`]) {
      writeFileSync(file, `basic_auth_users: { alice: ${HASH}${others} }`);
      web.secretFiles();
    }
    expect(logged).toEqual([expect.stringContaining('"bob" is no user')]);
  });
});

const everyone = path.join(folder.path, 'everyone.yml');
const token = path.join(folder.path, 'token');
const NAMES = ['steerer', 'reader', 'sender', 'gateway', 'team'];
writeFileSync(everyone, JSON.stringify({ basic_auth_users: Object.fromEntries(NAMES.map((name) => [name, HASH])) }));
writeFileSync(token, 'secret');

function guardOf(config: string): AccessGuard {
  return new AccessGuard({ access: configFromText(config), web: new WebFile(everyone, NO_LOGGER, { compare }) });
}

function signedIn(user: string): string {
  return `Basic ${btoa(`${user}:opensesame`)}`;
}

function requestOf(line: string, headers: RequestHead['headers']): RequestHead {
  const [method = '', route = ''] = line.split(' ');
  return { method, path: route, route, headers, takesSamples: route === '/api/v1/write' };
}

describe('without web.steering_users', () => {
  const web = `web: { config_file: ${everyone} }`;

  test('several users start, and are told the missing line', async () => {
    expect((await open(web)).warnings).toEqual([expect.stringContaining('web: { steering_users: [NAME] }')]);
  });

  test('several users need no such line if all belong to tenants', async () => {
    const credentials = NAMES.map((username) => ({ username, tenant: 'a' }));
    expect((await open(`${web}\ningest: ${JSON.stringify({ credentials })}`)).warnings).toEqual([]);
  });

  test('neither the only user nor a later one may silence, and both send and read', async () => {
    const file = path.join(folder.path, 'growing.yml');
    writeFileSync(file, `basic_auth_users: { first: ${HASH} }`);
    const guard = new AccessGuard({ access: configFromText(''), web: new WebFile(file, NO_LOGGER, { compare }) });
    writeFileSync(file, `basic_auth_users: { first: ${HASH}, later: ${HASH} }`);
    for (const user of ['first', 'later']) {
      const ask = (line: string): Promise<unknown> => guard.admit(requestOf(line, { authorization: signedIn(user) }));
      const body = expect.stringContaining(`web: { steering_users: ["${user}"] }`);
      expect(await ask('POST /api/v2/silences')).toMatchObject({ response: { status: 403, body } });
      expect(await ask('POST /api/v1/write')).toMatchObject({ outcome: 'admitted' });
      expect(await ask('GET /api/v2/alerts')).toMatchObject({ outcome: 'admitted' });
    }
  });
});

describe('the manual’s table of roles', () => {
  const ROLES = 'web: { steering_users: [steerer], sending_users: [sender] }';
  const ONLY_STEERING = 'web: { steering_users: [steerer] }';
  const CREDENTIALS = `
ingest:
  credentials:
    - { username: gateway, any_tenant: true }
    - { username: team, tenant: own }
    - { bearer_token_file: ${token}, tenant: own }`;
  const ROWS: Readonly<Record<string, readonly string[]>> = {
    'Read the health checks': ['GET /-/ready', 'HEAD /-/healthy'],
    'Read `/federate`': ['GET /federate'],
    'Read `/metrics`': ['GET /metrics'],
    'Read the console, the alerts API and all other paths': ['GET /', 'GET /api/v2/alerts', 'GET /api/v1/rules'],
    'Write samples and post alerts': ['POST /api/v1/write', 'POST /api/v2/alerts'],
    "Use the console's actions, change silences, reload": [
      'POST /api/v1/console/actions/:name',
      'POST /api/v2/silences',
      'POST /-/reload',
    ],
  };
  const manual = readFileSync(path.join(ROOT, 'docs/run/security.md'), 'utf8');
  const [head = [], , ...rows] = (/^\| Request .*?\n\n/msu.exec(manual)?.[0] ?? '')
    .trim()
    .split('\n')
    .map((line) => line.split('|').map((cell) => cell.trim()));

  /** Answers in the table's words. */
  async function rightOf(guard: AccessGuard, authorization: string, line: string): Promise<string> {
    const ask = async (tenant: string): Promise<boolean> =>
      (await guard.admit(requestOf(line, { authorization, 'x-scope-orgid': tenant }))).outcome === 'admitted';
    if (!(await ask('own'))) return 'no';
    return (await ask('other')) ? 'yes' : 'for its tenant';
  }

  test('has these rows', () => {
    expect(rows.map(([, request]) => request)).toEqual(Object.keys(ROWS));
  });

  test.each([
    ['Admin', 'without tenants', signedIn('steerer'), ROLES],
    ['Admin', 'with tenants', signedIn('steerer'), ROLES + CREDENTIALS],
    ['Admin', 'without sending_users', signedIn('steerer'), ONLY_STEERING],
    ['Other user', 'without tenants', signedIn('sender'), ONLY_STEERING],
    ['Reader', 'without tenants', signedIn('reader'), ROLES],
    ['Reader', 'with tenants', signedIn('reader'), ROLES + CREDENTIALS],
    ['Sending user', 'without tenants', signedIn('sender'), ROLES],
    ['Sending user', 'with tenants', signedIn('sender'), ROLES + CREDENTIALS],
    ['Sending user', 'that is a gateway', signedIn('gateway'), ROLES + CREDENTIALS],
    [
      'Sending user',
      'that is a gateway’s token',
      'Bearer secret',
      `ingest: { credentials: [{ bearer_token_file: ${token}, any_tenant: true }] }`,
    ],
    ["Tenant's user", 'with roles', signedIn('team'), ROLES + CREDENTIALS],
    ["Tenant's user", 'without roles', signedIn('team'), CREDENTIALS],
    ["Tenant's user", 'with a token', 'Bearer secret', ROLES + CREDENTIALS],
  ])('is true of a %s %s', async (column, situation, authorization, config) => {
    const guard = guardOf(config);
    const index = head.findIndex((cell) => cell.includes(column));
    for (const row of rows) {
      for (const line of ROWS[row[1] ?? ''] ?? []) {
        const right = row[index]?.replace('without tenants', situation === 'without tenants' ? 'yes' : 'no');
        expect([line, await rightOf(guard, authorization, line)]).toEqual([line, right]);
      }
    }
  });

  test.each([
    ['a gateway', 'gateway', 'other', ROLES + CREDENTIALS, 'other'],
    ['a gateway that names none', 'gateway', '', ROLES + CREDENTIALS, undefined],
    ['a sending user', 'sender', 'other', ROLES + CREDENTIALS, 'other'],
    ['a tenant’s user', 'team', '', ROLES + CREDENTIALS, 'own'],
    ['a tenant’s user who steers', 'team', '', ROLES.replace('steerer', 'team') + CREDENTIALS, 'own'],
    ['anyone, without credentials for tenants', 'sender', 'other', ROLES, 'other'],
    ['anyone who names the default tenant', 'sender', 'anonymous', ROLES, undefined],
  ])('comes with the tenant of the alerts of %s', async (_who, user, named, config, tenant) => {
    const request = requestOf('POST /api/v2/alerts', { authorization: signedIn(user), 'x-scope-orgid': named });
    expect(await guardOf(config).admit(request)).toMatchObject({ outcome: 'admitted', tenant });
  });
});

test('alerts get the tenant of their header on a server without any credentials', async () => {
  const request = requestOf('POST /api/v2/alerts', { 'x-scope-orgid': 'shop' });
  expect(await (await open('')).admit(request)).toMatchObject({ outcome: 'admitted', tenant: 'shop' });
});

test.each([
  ['', 'GET /-/ready', undefined, 'admitted'],
  ['', 'HEAD /-/healthy', undefined, 'admitted'],
  ['', 'GET /-/ready', signedIn('nobody'), 'refused'],
  ['', 'POST /-/ready', undefined, 'refused'],
  ['', 'GET /metrics', undefined, 'refused'],
  ['open_health_checks: false', 'GET /-/ready', undefined, 'refused'],
  ['open_metrics: true', 'GET /metrics', undefined, 'admitted'],
  ['open_metrics: true', 'GET /federate', undefined, 'refused'],
])('with users and { %s }, %s by %s is %s', async (web, line, authorization, outcome) => {
  expect(await guardOf(`web: { ${web} }`).admit(requestOf(line, { authorization }))).toMatchObject({ outcome });
});

describe('the console', () => {
  const TENANTS = 'ingest: { credentials: [{ username: team, tenant: a }, { username: gateway, any_tenant: true }] }';
  const STEERING = 'web: { steering_users: [team], sending_users: [] }';

  test('takes a posted view for a read, also under a route prefix', () => {
    const request = {
      method: 'POST',
      path: '/am/api/v1/console/views/whyTold',
      route: '/am/api/v1/console/views/:name',
    };
    expect(kindOf(request as RequestHead, '/am')).toBe('other-read');
  });

  test.each([
    ['is open without users', '', undefined, 'steer'],
    ['is read-only for a user who is not named as a steerer', '', 'alice', 'read'],
    ['can be read-only without users', 'console: { mode: read-only }', undefined, 'read'],
    ['can be read-only for a steerer', `${STEERING}\nconsole: { mode: read-only }`, 'team', 'read'],
    ['is closed to a tenant’s user', TENANTS, 'team', 'nothing'],
    ['is closed to a gateway', TENANTS, 'gateway', 'nothing'],
    ['is closed to a tenant’s user even if it is full', `${TENANTS}\nconsole: { mode: full }`, 'team', 'nothing'],
    ['can be read by a user without a tenant', TENANTS, 'alice', 'read'],
    ['is open to a tenant’s user who is named as a steerer', `${TENANTS}\n${STEERING}`, 'team', 'steer'],
    ['does not take a tenant’s user for a reader', `${TENANTS}\n${STEERING}`, 'gateway', 'nothing'],
  ])('%s', (_sentence, config, user, allowed) => {
    const { reading, steering } = consoleLimits(configFromText(config), user);
    expect([reading === undefined, steering === undefined]).toEqual([allowed !== 'nothing', allowed === 'steer']);
  });
});
