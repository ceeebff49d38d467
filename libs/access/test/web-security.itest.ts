import { copyFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { connect } from 'node:net';
import path from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { createServer, type HttpServer, type ServerOptions } from '@tandem/runtime/server';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { type Certificates, createCertificates, tempDir, until } from '@tandem/testing';
import { compare, hashSync } from 'bcryptjs';

import { AccessGuard } from '../src/guards/access-guard.ts';
import { WebFile } from '../src/guards/web-file.ts';
import { configFromText } from './config-text.ts';

const folder = tempDir('web-security');
const file = path.join(folder.path, 'web.yml');
let authority: Certificates;
const servers: HttpServer[] = [];

beforeAll(async () => {
  authority = await createCertificates(folder.path);
});
afterAll(async () => {
  for (const server of servers) await server.stop();
  await folder.remove();
});

async function serve(config: string, options: Partial<ServerOptions> = {}): Promise<HttpServer> {
  writeFileSync(file, config);
  const server = createServer({
    listenAddress: { host: '127.0.0.1', port: 0 },
    routes: [],
    logger: NO_LOGGER,
    metrics: createMetrics({ version: '1', processMetrics: false }),
    stopDeadlineMs: 200,
    security: new AccessGuard({
      access: configFromText('web: { open_health_checks: false }'),
      web: new WebFile(file, NO_LOGGER, { compare }),
    }),
    ...options,
  });
  await server.start();
  servers.push(server);
  return server;
}

interface Asked {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly issuedTo: string;
}

interface AskedWith {
  readonly client?: { readonly cert: string; readonly key: string };
  readonly auth?: string;
  readonly maxVersion?: 'TLSv1.2';
}

function ask(server: HttpServer, { client, ...rest }: AskedWith = {}): Promise<Asked> {
  return new Promise((resolve, reject) => {
    const options = { ca: authority.ca, agent: false, ...rest, ...client };
    request(`${server.url}/-/healthy`, options, (response) => {
      response.resume();
      const socket = response.socket as { getPeerCertificate?: () => { serialNumber: string } };
      const issuedTo = socket.getPeerCertificate?.().serialNumber ?? '';
      response.on('end', () => resolve({ status: response.statusCode ?? 0, headers: response.headers, issuedTo }));
    })
      .on('error', reject)
      .end();
  });
}

const TLS = 'tls_server_config: { cert_file: server.crt, key_file: server.key';

describe('a server with a web configuration', () => {
  test('serves TLS and adds the configured headers', async () => {
    const server = await serve(`${TLS} }\nhttp_server_config: { headers: { X-Frame-Options: deny } }`);
    expect(server.url).toMatch(/^https:/u);
    expect(await ask(server)).toMatchObject({ status: 200, headers: { 'x-frame-options': 'deny' } });
    await expect(fetch(server.url.replace('https', 'http'))).rejects.toThrow('fetch failed');
  });

  test('reloads the certificate, and keeps the old one if the new one is invalid', async () => {
    const server = await serve(
      'tls_server_config: { cert_file: own.crt, key_file: own.key }'.replaceAll('own', 'server'),
    );
    const before = await ask(server);
    writeFileSync(path.join(folder.path, 'server.crt'), 'nothing');
    expect(await ask(server)).toEqual(expect.objectContaining({ issuedTo: before.issuedTo }));
    copyFileSync(authority.client.certFile, path.join(folder.path, 'server.crt'));
    copyFileSync(authority.client.keyFile, path.join(folder.path, 'server.key'));
    await until(async () => (await ask(server)).issuedTo !== before.issuedTo, { what: 'the other certificate' });
  });

  test.each(['', '# users\n', 'basic_auth_users:\n'])('keeps its users while the file is only %j', async (text) => {
    const server = await serve(`basic_auth_users: { alice: "${hashSync('one', 4)}" }`);
    writeFileSync(file, text);
    expect((await fetch(`${server.url}/-/healthy`)).status).toBe(401);
    writeFileSync(file, 'basic_auth_users: {}');
    expect((await fetch(`${server.url}/-/healthy`)).status).toBe(200);
  });

  test('disconnects clients that do not finish the handshake in time', async () => {
    const server = await serve(`${TLS} }`, { headersTimeoutMs: 200 });
    const socket = connect(server.address?.port ?? 0, '127.0.0.1');
    // Announce a 512-byte handshake, then send it one byte at a time.
    socket.write(Buffer.of(0x16, 0x03, 0x01, 0x02, 0x00, 0x01));
    const sending = setInterval(() => socket.writable && socket.write(Buffer.of(0)), 20);
    await new Promise((resolve) => socket.on('error', () => undefined).once('close', resolve));
    clearInterval(sending);
    expect(await ask(server)).toMatchObject({ status: 200 });
  });

  test('logs the remedy for a client that speaks plain HTTP', async () => {
    const warnings: unknown[] = [];
    const server = await serve(`${TLS} }`, { logger: { ...NO_LOGGER, warn: ({ remedy }) => warnings.push(remedy) } });
    await expect(fetch(server.url.replace('https:', 'http:'))).rejects.toThrow();
    await until(() => warnings.length > 0, { what: 'a warning' });
    expect(warnings).toEqual([expect.stringContaining('begin the URL with https://')]);
  });

  test('rejects clients without a required certificate', async () => {
    const server = await serve(`${TLS}, client_ca_file: ca.crt, client_auth_type: RequireAndVerifyClientCert }`);
    await expect(ask(server)).rejects.toThrow();
    expect(await ask(server, { client: authority.client })).toMatchObject({ status: 200 });
  });

  test('takes RequireClientCert to require a certificate, and logs the client that has none', async () => {
    const warnings: unknown[] = [];
    const logger = { ...NO_LOGGER, warn: (fields: object): void => void warnings.push(fields) };
    const server = await serve(`${TLS}, client_auth_type: RequireClientCert }`, { logger });
    await expect(ask(server)).rejects.toThrow();
    expect(warnings).toMatchObject([{ remoteAddress: '127.0.0.1', cause: 'no certificate' }]);
    expect(await ask(server, { client: authority.client })).toMatchObject({ status: 200 });
  });

  test('accepts only clients with an allowed SAN', async () => {
    const start = `${TLS}, client_ca_file: ca.crt, client_auth_type: RequireAndVerifyClientCert, client_allowed_sans`;
    expect(await ask(await serve(`${start}: [localhost] }`), { client: authority.client })).toMatchObject({
      status: 200,
    });
    await expect(ask(await serve(`${start}: [example.org] }`), { client: authority.client })).rejects.toThrow();
    await expect(ask(await serve(`${start}: [] }`), { client: authority.client })).rejects.toThrow();
  });

  test('enforces min_version', async () => {
    const server = await serve(`${TLS}, min_version: TLS13 }`);
    await expect(ask(server, { maxVersion: 'TLSv1.2' })).rejects.toThrow();
    expect(await ask(server)).toMatchObject({ status: 200 });
  });

  test('offers the configured cipher suites and TLS 1.3', async () => {
    const server = await serve(
      `${TLS}, cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384], curve_preferences: [CurveP256] }`,
    );
    expect(await ask(server)).toMatchObject({ status: 200 });
    expect(await ask(server, { maxVersion: 'TLSv1.2' })).toMatchObject({ status: 200 });
  });

  test('requires a password on every path and reloads passwords', async () => {
    const users = (password: string): string => `basic_auth_users: { alice: "${hashSync(password, 4)}" }`;
    const server = await serve(`${TLS} }\n${users('one')}`);
    expect(await ask(server)).toMatchObject({ status: 401 });
    expect(await ask(server, { auth: 'alice:one' })).toMatchObject({ status: 200 });
    writeFileSync(file, `${TLS} }\n${users('two')}`);
    expect(await ask(server, { auth: 'alice:one' })).toMatchObject({ status: 401 });
    expect(await ask(server, { auth: 'alice:two' })).toMatchObject({ status: 200 });
    writeFileSync(file, 'nonsense');
    expect(await ask(server, { auth: 'alice:two' })).toMatchObject({ status: 200 });
  });
});
