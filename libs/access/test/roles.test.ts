import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, test } from '@jest/globals';
import type { RequestHead } from '@tandem/runtime/server';
import { createLogger } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';

import { openSecurity } from '../src/open-security.ts';
import { kindOf } from '../src/requests/request-kind.ts';
import { consoleLimits } from '../src/users/roles.ts';
import { configFromText } from './config-text.ts';

const folder = tempDir('roles');
afterAll(() => folder.remove());

const users = path.join(folder.path, 'users.yml');
const noUsers = path.join(folder.path, 'empty.yml');
writeFileSync(users, `basic_auth_users: { alice: $2y$04$${'.'.repeat(53)} }`);
writeFileSync(noUsers, '{}');

describe('the roles are rejected', () => {
  test.each([
    [`config_file: ${users}, steering_users: [alice]`, 'required with web.steering_users'],
    [`config_file: ${users}, sending_users: [alice]`, 'required with web.sending_users'],
    [`config_file: ${users}, steering_users: [alice], sending_users: [alice]`, '"alice" is also in web.steering_users'],
    [`config_file: ${users}, steering_users: [alcie], sending_users: []`, '"alcie" of web.steering_users'],
    [`config_file: ${users}, steering_users: [], sending_users: [toString]`, '"toString" of web.sending_users'],
    [`config_file: ${noUsers}, steering_users: [], sending_users: []`, 'it has no basic_auth_users'],
    ['steering_users: [alice], sending_users: []', 'web.config_file, which defines the users, is not set'],
  ])('with problem %#', async (web, problem) => {
    const open = async (): Promise<unknown> =>
      openSecurity(configFromText(`web: { ${web} }`), {
        logger: createLogger({ level: 'error', format: 'logfmt' }),
        passwordWorker: new URL('file:///unused'),
      });
    await expect(open()).rejects.toThrow(problem);
  });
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
    ['is open to every user without roles', '', 'alice', 'steer'],
    ['can be read-only without users', 'console: { mode: read-only }', undefined, 'read'],
    ['can be read-only for a steerer', `${STEERING}\nconsole: { mode: read-only }`, 'team', 'read'],
    ['is closed to a tenant’s user', TENANTS, 'team', 'nothing'],
    ['is closed to a gateway', TENANTS, 'gateway', 'nothing'],
    ['is closed to a tenant’s user even if it is full', `${TENANTS}\nconsole: { mode: full }`, 'team', 'nothing'],
    ['is open to a user without a tenant', TENANTS, 'alice', 'steer'],
    ['is open to a tenant’s user who is named as a steerer', `${TENANTS}\n${STEERING}`, 'team', 'steer'],
    ['does not take a tenant’s user for a reader', `${TENANTS}\n${STEERING}`, 'gateway', 'nothing'],
    ['is closed with tenants and no users', TENANTS, undefined, 'nothing'],
    ['can be opened with tenants and no users', `${TENANTS}\nconsole: { mode: full }`, undefined, 'steer'],
  ])('%s', (_sentence, config, user, allowed) => {
    const { reading, steering } = consoleLimits(configFromText(config), user);
    expect([reading === undefined, steering === undefined]).toEqual([allowed !== 'nothing', allowed === 'steer']);
  });
});
