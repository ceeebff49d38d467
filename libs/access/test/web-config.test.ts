import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, test } from '@jest/globals';
import type { RequestHead } from '@tandem/runtime/server';
import { tempDir } from '@tandem/testing';
import { compare, hashSync } from 'bcryptjs';

import { readWebConfig } from '../src/guards/web-security.ts';
import { type Authentication, BasicAuth } from '../src/users/basic-auth.ts';

const folder = tempDir('web-config');
const HASH = hashSync('opensesame', 4);
afterAll(() => folder.remove());

function read(text: string): ReturnType<typeof readWebConfig> {
  const file = path.join(folder.path, 'web.yml');
  writeFileSync(file, text);
  return readWebConfig(file);
}

function basic(user: string, password: string): { readonly authorization: string } {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
}

describe('a web configuration', () => {
  test('may be empty', () => {
    expect(read('')).toMatchObject({ basic_auth_users: {}, http_server_config: { headers: {} } });
    expect(read('tls_server_config: {}').tls_server_config.cert_file).toBeUndefined();
  });

  test('resolves paths relative to itself', () => {
    const { tls_server_config: tls } = read('tls_server_config: { cert_file: a.crt, key_file: /k/a.key }');
    expect([tls.cert_file, tls.key_file]).toEqual([path.join(folder.path, 'a.crt'), '/k/a.key']);
  });

  test.each([
    ['foo: 1', /web\.yml:1:1.*foo/u],
    ['tls_server_config: { cert_file: a }', /missing one of key and key_file/u],
    ['tls_server_config: { cert_file: a, cert: b, key_file: k }', /expected one of cert and cert_file, got both/u],
    ['tls_server_config: { cert_file: a, key_file: b, min_version: SSL3 }', /min_version/u],
    ['tls_server_config: { cert_file: a, key_file: b, client_auth_type: Maybe }', /client_auth_type/u],
    ['tls_server_config: { cert_file: a, key_file: b, client_auth_type: VerifyClientCertIfGiven }', /needs client_ca/u],
    ['basic_auth_users: { a: plain }', /expected a password hashed with bcrypt/u],
    ['http_server_config: { headers: { Server: x } }', /Server/u],
  ])('%s is rejected', (text, problem) => {
    expect(() => read(text)).toThrow(problem);
  });

  test('hides password hashes when serialised', () => {
    expect(JSON.stringify(read(`basic_auth_users: { a: ${HASH} }`))).not.toContain(HASH);
  });
});

describe('passwords', () => {
  const { basic_auth_users: users } = read(`basic_auth_users: { alice: ${HASH} }`);

  function checker(known = users): (headers: RequestHead['headers']) => Promise<Authentication> {
    const auth = new BasicAuth(compare);
    auth.setUsers(known);
    return (headers) => auth.authenticate({ headers }, () => undefined);
  }

  test('are accepted repeatedly if they are correct', async () => {
    const check = checker();
    expect(await check(basic('alice', 'opensesame'))).toEqual({ outcome: 'user', user: 'alice' });
    expect(await check(basic('alice', 'opensesame'))).toEqual({ outcome: 'user', user: 'alice' });
  });

  test.each([
    ['wrong', basic('alice', 'sesame')],
    ['for an unknown user', basic('bob', 'opensesame')],
    ['missing', {}],
    ['malformed', { authorization: 'Basic !' }],
    ['of another scheme', { authorization: 'Bearer opensesame' }],
    ['for a name on Object.prototype', basic('constructor', 'opensesame')],
  ])('that are %s get a 401 challenge', async (_what, headers) => {
    expect(await checker()(headers)).toMatchObject({
      outcome: 'refused',
      response: { status: 401, headers: { 'www-authenticate': 'Basic' } },
    });
  });

  test('are not required if there are no users', async () => {
    expect(await checker({})({})).toEqual({ outcome: 'anybody' });
  });

  test('get 503 once the queue is full', async () => {
    const check = checker();
    const asked = Array.from({ length: 60 }, (_, index) => check(basic('alice', `${index}`)));
    const statuses = (await Promise.all(asked)).map((answer) => answer.outcome === 'refused' && answer.response.status);
    expect(statuses.filter((status) => status === 503)).toHaveLength(10);
    expect(statuses.filter((status) => status === 401)).toHaveLength(50);
  });
});
