import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { saslSection } from '@tandem/runtime/connection-config';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { createCertificates, tempDir, TokenServer, unsignedToken, until } from '@tandem/testing';

import { endpointTokens, fileTokens } from '../../../src/kafka/access/kafka-tokens.ts';
import type { TokenSource } from '../../../src/kafka/index.ts';

const MINUTE_MS = 60_000;
const folder = tempDir('kafka-tokens');
const certificates = await createCertificates(folder.path);
afterAll(() => folder.remove());

describe('a token file', () => {
  it('is followed from missing to empty to rotated', async () => {
    const path = join(folder.path, 'token');
    const tokens = fileTokens(path);
    await expect(tokens.token()).rejects.toThrow('no such file');
    writeFileSync(path, '\n');
    await expect(tokens.token()).rejects.toThrow('the file is empty');
    writeFileSync(path, '\uFEFFfirst\r\n');
    expect(await tokens.token()).toBe('first');
    writeFileSync(path, 'second');
    expect(await tokens.token()).toBe('second');
    writeFileSync(path, unsignedToken('a', -1000));
    await expect(tokens.token()).rejects.toThrow('the token expired at 20');
  });
});

describe('tokens from an endpoint', () => {
  let server: TokenServer;
  let tokens: TokenSource;
  let nowMs: number;
  let warnings: unknown[];

  function open(overrides: object = {}): TokenSource {
    const { oauth2 } = saslSection.parse({
      mechanism: 'oauthbearer',
      oauth2: {
        token_url: server.url,
        client_id: 'id',
        client_secret: 'hunter+2',
        scopes: ['a', 'b'],
        endpoint_params: { audience: 'kafka' },
        tls_config: { ca_file: certificates.caFile },
        ...overrides,
      },
    });
    if (oauth2 === undefined) throw new Error('no oauth2 section');
    return endpointTokens(oauth2, { ...NO_LOGGER, warn: (fields) => warnings.push(fields) }, () => nowMs);
  }

  const untilReplaced = (old: string): Promise<unknown> =>
    until(async () => (await tokens.token()) !== old, { what: 'a new token' });

  beforeEach(async () => {
    nowMs = Date.now();
    warnings = [];
    server = await new TokenServer(certificates.server).start();
    tokens = open();
  });
  afterEach(async () => {
    await tokens.close?.();
    await server.stop();
  });

  it('are fetched once for concurrent logins', async () => {
    expect(await Promise.all([tokens.token(), tokens.token()])).toEqual([server.issued[0], server.issued[0]]);
    expect(server.requests).toEqual([
      {
        authorization: `Basic ${btoa('id:hunter%2B2')}`,
        form: 'audience=kafka&grant_type=client_credentials&scope=a+b',
      },
    ]);
  });

  it.each(['expires_in', 'exp'])('are replaced after half the lifetime given by %s', async (field) => {
    server.sendsExpiresIn = field === 'expires_in';
    const first = await tokens.token();
    nowMs += 29 * MINUTE_MS;
    expect(await tokens.token()).toBe(first);
    nowMs += 3 * MINUTE_MS;
    await untilReplaced(first);
  });

  it('are used until they expire while the endpoint fails, with a warning', async () => {
    const first = await tokens.token();
    server.status = 503;
    nowMs += 59 * MINUTE_MS;
    expect(await tokens.token()).toBe(first);
    await until(() => warnings.length > 0, { what: 'a warning' });
    nowMs += MINUTE_MS;
    await expect(tokens.token()).rejects.toThrow('503');
    expect(JSON.stringify(warnings)).toContain('Basic <secret>');
  });

  it('are handed out while a refresh hangs', async () => {
    const first = await tokens.token();
    server.status = 'hang';
    nowMs += 40 * MINUTE_MS;
    expect(await tokens.token()).toBe(first);
    expect(warnings).toEqual([]);
  });

  it('are requested at most once a second after a failure', async () => {
    server.status = 503;
    await expect(tokens.token()).rejects.toThrow('503');
    server.status = 200;
    await expect(tokens.token()).rejects.toThrow('503');
    nowMs += 1000;
    expect(await tokens.token()).toBe(server.issued[0]);
  });

  it('are replaced after a rejection once they are 30 s old', async () => {
    const first = await tokens.token();
    tokens.rejected?.(first);
    nowMs += 29_000;
    expect(await tokens.token()).toBe(first);
    nowMs += 1000;
    await untilReplaced(first);
  });

  it.each([
    [401, false],
    [429, true],
    [503, true],
  ])('fail on status %d with retryable %s, without quoting the secret', async (status, retryable) => {
    server.status = status;
    await expect(tokens.token()).rejects.toMatchObject({ retryable });
    await expect(tokens.token()).rejects.toThrow('client_secret=<secret>&');
  });

  it('are not requested from an untrusted server', async () => {
    tokens = open({ tls_config: {} });
    await expect(tokens.token()).rejects.toThrow('certificate');
    expect(server.requests).toEqual([]);
  });
});
