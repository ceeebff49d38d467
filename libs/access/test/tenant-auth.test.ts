import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeEach, describe, expect, test } from '@jest/globals';
import type { RequestHead } from '@tandem/runtime/server';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';
import { compare, hashSync } from 'bcryptjs';

import { AccessGuard } from '../src/guards/access-guard.ts';
import { WebFile } from '../src/guards/web-file.ts';
import { configFromText } from './config-text.ts';

const folder = tempDir('credentials');
afterAll(() => folder.remove());

const fileOf = (name: string): string => path.join(folder.path, name);
const write = (name: string, text: string): void => writeFileSync(fileOf(name), text);
const HASH = hashSync('opensesame', 4);

const basic = (user: string, password = 'opensesame'): string =>
  `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;

/** Users alice, ops and gateway, and tokens of two tenants. */
const CREDENTIALS = `
    - { username: alice, tenant: team1 }
    - { username: gateway, any_tenant: true }
    - { bearer_token_file: ${fileOf('team2.token')}, tenant: team2 }
    - { bearer_token_file: ${fileOf('shared.token')}, tenant: team1 }
    - { bearer_token_file: ${fileOf('shared.token')}, tenant: team2 }`;

beforeEach(() => {
  write('web.yml', `basic_auth_users: { alice: ${HASH}, ops: ${HASH}, gateway: ${HASH} }`);
  write('team2.token', 'token-of-team2\n');
  write('shared.token', 'shared-token');
});

interface Secured {
  /** Whether there is a web configuration. */
  readonly users?: boolean;
}

function secured(credentials = CREDENTIALS, { users = true }: Secured = {}): AccessGuard {
  const access = configFromText(`ingest:\n  credentials:${credentials}`);
  const web = users ? new WebFile(fileOf('web.yml'), NO_LOGGER, { compare }) : undefined;
  return new AccessGuard({ access, web });
}

/** Returns the tenant that the route sees, `default` if there is none, or the rejection status. */
async function tenantOf(security: AccessGuard, headers: RequestHead['headers'], route = '/api/v1/write') {
  const takesSamples = route === '/api/v1/write';
  const method = route === '/federate' ? 'GET' : 'POST';
  const admission = await security.admit({ method, path: route, headers, route, takesSamples });
  if (admission.outcome === 'refused') return admission.response.status;
  return admission.headers['x-scope-orgid'] ?? 'default';
}

const withToken = (token: string): RequestHead['headers'] => ({ authorization: `Bearer ${token}` });

describe.each(['/api/v1/write', '/federate', '/api/v2/alerts'])('a request to %s', (route) => {
  const alice = basic('alice');
  const gateway = basic('gateway');
  test.each<[string, string | undefined, string | undefined, string | number]>([
    ['without a credential is refused', undefined, undefined, 401],
    ['without a credential is refused whatever its header says', undefined, 'team1', 401],
    ['with the password of a user gets the user’s tenant', alice, undefined, 'team1'],
    ['may name its own tenant', alice, 'team1', 'team1'],
    ['may not name another tenant', alice, 'team2', 403],
    ['may not name several tenants', alice, 'team1|team2', 403],
    ['with a wrong password is refused', basic('alice', 'sesame'), 'team1', 401],
    ['with a token gets the token’s tenant', 'Bearer token-of-team2', undefined, 'team2'],
    ['may write the scheme in any case', 'bearer token-of-team2', undefined, 'team2'],
    ['with a token may not name another tenant', 'Bearer token-of-team2', 'team1', 403],
    ['with the beginning of a token is refused', 'Bearer token-of-team', undefined, 401],
    ['with an empty token is refused', 'Bearer ', undefined, 401],
    ['with a token in place of a password is refused', basic('alice', 'token-of-team2'), undefined, 401],
    ['with a credential that is listed twice gets the first tenant', 'Bearer shared-token', undefined, 'team1'],
    ['with a credential that is listed twice may name the other tenant', 'Bearer shared-token', 'team2', 'team2'],
    ['with a credential that is listed twice may not name a third', 'Bearer shared-token', 'team3', 403],
    ['from a gateway gets the tenant it names', gateway, 'team3', 'team3'],
    ['from a gateway that names none gets the default tenant', gateway, undefined, 'default'],
  ])('%s', async (_sentence, authorization, tenant, expected) => {
    const headers = { ...(authorization && { authorization }), ...(tenant && { 'x-scope-orgid': tenant }) };
    expect(await tenantOf(secured(), headers, route)).toBe(expected);
  });
});

test('without roles, a user without a tenant posts alerts, but neither writes nor reads series', async () => {
  const ask = (route: string): Promise<unknown> =>
    tenantOf(secured(), { authorization: basic('ops'), 'x-scope-orgid': 'team1' }, route);
  expect(await Promise.all(['/api/v1/write', '/federate', '/api/v2/alerts'].map(ask))).toEqual([403, 403, 'team1']);
});

describe('a rejected client', () => {
  test('is offered the available authentication schemes', async () => {
    const ask = (security: AccessGuard): unknown =>
      security.admit({
        method: 'POST',
        path: '/api/v1/write',
        headers: {},
        route: '/api/v1/write',
        takesSamples: true,
      });
    const challenged = (value: string): object => ({ response: { headers: { 'www-authenticate': value } } });
    expect(await ask(secured())).toMatchObject(challenged('Basic realm="tandem", Bearer realm="tandem"'));
    const tokens = secured(` [{ bearer_token_file: ${fileOf('team2.token')}, tenant: team2 }]`, { users: false });
    expect(await ask(tokens)).toMatchObject(challenged('Bearer realm="tandem"'));
  });

  test('gets a retryable status if the password queue is full, so that it keeps its samples', async () => {
    const security = secured();
    const asked = Array.from({ length: 60 }, (_, index) =>
      tenantOf(security, { authorization: basic('alice', `${index}`) }),
    );
    expect(await Promise.all(asked)).toContain(503);
  });
});

describe('a route that is not tenant-specific', () => {
  test.each([
    ['is closed to the user of a tenant', basic('alice'), 403],
    ['is closed to a gateway', basic('gateway'), 403],
    ['is closed to a user who is not named as a steerer', basic('ops'), 403],
    ['is closed to tokens', 'Bearer token-of-team2', 401],
  ])('%s', async (_sentence, authorization, expected) => {
    expect(await tenantOf(secured(), { authorization }, '/-/reload')).toBe(expected);
  });

  test.each([
    ['GET', '/metrics', 'refused'],
    ['GET', '/', 'refused'],
    ['GET', '/api/v1/rules', 'refused'],
    ['GET', '/api/v2/alerts', 'refused'],
    ['POST', '/api/v2/alerts', 'refused'],
    ['POST', '/api/v2/silences', 'refused'],
    ['GET', '/-/ready', 'admitted'],
  ])('with tokens and no users, an anonymous %s %s is %s', async (method, route, outcome) => {
    const tokens = secured(` [{ bearer_token_file: ${fileOf('team2.token')}, tenant: team2 }]`, { users: false });
    for (const headers of [{}, { authorization: basic('alice') }]) {
      expect(await tokens.admit({ method, path: route, route, headers })).toMatchObject({ outcome });
    }
  });
});

describe('while the process runs', () => {
  test('a removed user is rejected, even if no users are left', async () => {
    const security = secured();
    write('web.yml', 'basic_auth_users: {}');
    expect(await tenantOf(security, { authorization: basic('alice') })).toBe(401);
    expect(await tenantOf(security, {}, '/metrics')).toBe(401);
  });

  test('a replaced token takes effect with the next request', async () => {
    const security = secured();
    write('team2.token', 'the-new-token');
    expect(await tenantOf(security, withToken('token-of-team2'))).toBe(401);
    expect(await tenantOf(security, withToken('the-new-token'))).toBe('team2');
  });

  test('a token that moves to the file of another tenant moves to that tenant', async () => {
    const security = secured();
    write('team2.token', 'the-new-token');
    write('shared.token', 'token-of-team2');
    expect(await tenantOf(security, withToken('token-of-team2'))).toBe('team1');
  });

  test('old and new tokens on separate lines are both valid', async () => {
    const security = secured();
    write('team2.token', 'token-of-team2\r\n\nthe-new-token\n');
    expect(await tenantOf(security, withToken('the-new-token'))).toBe('team2');
    expect(await tenantOf(security, withToken('token-of-team2'))).toBe('team2');
  });

  test.each([
    ['is gone', () => rmSync(fileOf('team2.token'))],
    ['is empty', () => write('team2.token', '\n')],
    ['has something else in it', () => write('team2.token', 'hunter2 is the password')],
  ])('a token stays valid if its file %s, which is reported without the contents', async (_what, change) => {
    const security = secured();
    change();
    expect(await tenantOf(security, withToken('token-of-team2'))).toBe('team2');
    const problems = security.secretFiles().flatMap((files) => files.state().problem ?? []);
    expect(problems).toEqual([expect.stringContaining('team2.token')]);
    expect(problems[0]).not.toMatch(/hunter2|token-of/u);
  });
});

describe('startup', () => {
  const TOKEN = ` [{ bearer_token_file: ${fileOf('team2.token')}, tenant: team2 }]`;

  test.each([
    ['an empty token file', '', 'it is empty'],
    [
      'a file with more than tokens',
      'good\nhunter2 is the password',
      'line 2 is not a token: expected printable ASCII without spaces',
    ],
  ])('fails with %s', (_what, text, problem) => {
    write('team2.token', text);
    expect(() => secured(TOKEN)).toThrow(`cannot use "${fileOf('team2.token')}" as bearer_token_file: ${problem}`);
  });
});
