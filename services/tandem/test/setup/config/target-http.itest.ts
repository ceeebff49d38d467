import { writeFileSync } from 'node:fs';
import type { SecureServerOptions } from 'node:http2';
import { join } from 'node:path';

import { afterAll, afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { RemoteWriteClient, type RemoteWriteClientOptions } from '@tandem/remote-write/client';
import { createCertificates, HttpProxy, ScriptedServer, tempDir, TokenServer, until } from '@tandem/testing';

import { configFromText } from '../../../src/setup/config/load.ts';
import { forwardSettings } from '../../../src/setup/config/service-settings.ts';

const body = Buffer.from([0, 255, 128, 10]);
const DELIVERED = { outcome: 'delivered', status: 204 };
const folder = tempDir('target-http');
const certificates = await createCertificates(folder.path);
const TRUST = `tls_config: { ca_file: ${certificates.caFile} }`;
const cleanups: (() => Promise<void>)[] = [];
let store: ScriptedServer;

async function serve(tls?: SecureServerOptions): Promise<ScriptedServer> {
  const server = await new ScriptedServer(tls && { ...certificates.server, ...tls }).start();
  cleanups.push(() => server.stop());
  return server;
}

/** Configures a target and returns a function that makes one attempt. */
function target(keys: string, url = store.url, options: Partial<RemoteWriteClientOptions> = {}) {
  const { targets } = forwardSettings(configFromText(`forward: { targets: [{ url: "${url}", ${keys} }] }`));
  const client = new RemoteWriteClient({ url, ...targets[0]?.transport, environment: {}, ...options });
  cleanups.push(() => client.close());
  return (tenant?: string) => client.send({ body, protocol: 'v1', tenant });
}

function file(name: string, text: string): string {
  writeFileSync(join(folder.path, name), text);
  return join(folder.path, name);
}

const basic = (text: string): string => `Basic ${Buffer.from(text).toString('base64')}`;
const authorizations = () => store.received.map(({ headers }) => headers.authorization);
const failure = (reason: string, text: string) => ({
  outcome: 'retry',
  reason,
  message: expect.stringContaining(text),
});
const hang = (): Promise<never> => new Promise(() => undefined);

beforeEach(async () => {
  store = await serve();
});
afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));
afterAll(() => folder.remove());

it('names the tenant as configured', async () => {
  await target('tenant_header: X-Scope-OrgID, tenant_ids: { shop: 7 }', `${store.url}/insert/{tenant}`)('shop');
  expect(store.received).toMatchObject([
    { url: expect.stringMatching(/\/insert\/7$/u), headers: { 'x-scope-orgid': '7' } },
  ]);
});

describe('credentials', () => {
  it.each([
    ['basic_auth: { username: u, password: "p:ä" }', basic('u:p:ä')],
    ['basic_auth: { username: 123456, password: p }', basic('123456:p')],
    ['authorization: { credentials: c }', 'Bearer c'],
    ['authorization: { type: Token, credentials: c }', 'Token c'],
    ['bearer_token: c', 'Bearer c'],
    ['headers: { Authorization: Key c }', 'Key c'],
  ])('are sent for %s', async (keys, expected) => {
    await target(keys)();
    expect(authorizations()).toEqual([expected]);
  });

  it('come from the URL unless they are configured', async () => {
    const url = store.url.replace('//', '//u:p%40@');
    await target('', url)();
    await target('bearer_token: c', url)();
    expect(authorizations()).toEqual([basic('u:p@'), 'Bearer c']);
  });

  it.each([
    ['bearer_token_file: FILE', ['Bearer old', 'Bearer newer']],
    ['authorization: { credentials_file: FILE }', ['Bearer old', 'Bearer newer']],
    ['basic_auth: { username_file: FILE, password_file: FILE }', [basic('old:old'), basic('newer:newer')]],
  ])('follow the file of %s', async (keys, expected) => {
    const send = target(keys.replaceAll('FILE', file('secret', '\uFEFFold\r\n')));
    await send();
    file('secret', 'newer\n');
    await send();
    expect(authorizations()).toEqual(expected);
  });

  it('are masked in an answer that echoes them', async () => {
    store.answer = () => ({ status: 403, body: 'tenant 1: hunter2 hunter3 hunter4' });
    const send = target('bearer_token: hunter2, headers: { Key: hunter3, Tenant: "1" }', `${store.url}?key=hunter4`);
    expect(await send()).toMatchObject({ message: 'the store answered 403: tenant 1: <secret> <secret> <secret>' });
  });

  it('from oauth2 are awaited, reused, and replaced after a 401', async () => {
    const tokens = await new TokenServer(certificates.server).start();
    cleanups.push(() => tokens.stop());
    let nowMs = 0;
    const client = 'client_id: c, client_secret: s, scopes: [a, b], endpoint_params: { audience: x }';
    const send = target(`oauth2: { ${client}, token_url: "${tokens.url}", ${TRUST} }`, store.url, { now: () => nowMs });
    tokens.status = 503;
    expect(await send()).toMatchObject(failure('credentials', 'cannot fetch a token: the server answered 503'));
    tokens.status = 200;
    await send();
    expect(tokens.requests.at(-1)).toEqual({
      authorization: basic('c:s'),
      form: 'audience=x&grant_type=client_credentials&scope=a+b',
    });
    nowMs += 60_000;
    store.answer = () => ({ status: 401 });
    await send();
    await send();
    expect(tokens.issued).toHaveLength(2);
    expect(authorizations()).toEqual([0, 0, 1].map((index) => `Bearer ${tokens.issued[index]}`));
  });
});

describe('a request', () => {
  it('has the configured headers, except where the protocol has its own', async () => {
    const lists = `http_headers: { X-Many: { values: [a], secrets: [b], files: [${file('header', 'c\n')}] } }`;
    await target(`headers: { X-Scope-OrgID: 007, Content-Type: text/plain, Host: store }, ${lists}`)();
    expect(store.received[0]?.headers).toMatchObject({
      'x-scope-orgid': '007',
      'x-many': 'a, b, c',
      'content-type': 'application/x-protobuf',
      host: 'store',
    });
  });

  it.each(['remote_timeout', 'timeout'])('ends after %s', async (key) => {
    store.answer = hang;
    expect(await target(`${key}: 100ms`)()).toMatchObject(failure('timeout', 'within 100 ms'));
  });
});

describe('a redirect', () => {
  function redirect(status: number, location: string, server = store): void {
    server.answer = ({ url }) => (url === '/' ? { status, headers: { location } } : { status: 204 });
  }

  it.each([301, 307, 308])('with %d repeats the POST, with credentials on the same host', async (status) => {
    redirect(status, `${store.url}/moved`);
    expect(await target('bearer_token: c')()).toEqual(DELIVERED);
    expect(store.received[1]).toMatchObject({
      method: 'POST',
      url: '/moved',
      body,
      headers: { authorization: 'Bearer c', 'content-encoding': 'snappy' },
    });
  });

  it.each([302, 303])('with %d to a login page is not a delivery', async (status) => {
    redirect(status, '/login?session=hunter2');
    expect(await target('')()).toMatchObject(failure('not-accepted', 'the redirect to /login is not followed'));
    expect(store.received).toHaveLength(1);
  });

  it('to another host carries no secrets, even if it leads back', async () => {
    const other = await serve();
    redirect(307, other.url.replace('127.0.0.1', 'localhost'));
    redirect(307, `${store.url}/back`, other);
    expect(await target('bearer_token: hunter2, headers: { Key: hunter2 }')()).toEqual(DELIVERED);
    expect(JSON.stringify([other.received, store.received[1]])).not.toContain('hunter2');
  });

  it('from https to http carries no credentials', async () => {
    const secure = await serve({});
    redirect(308, store.url, secure);
    await target(`bearer_token: c, ${TRUST}`, secure.url)();
    expect(authorizations()).toEqual([undefined]);
  });

  it('fails if it loops or follow_redirects is off', async () => {
    redirect(307, '/');
    expect(await target('')()).toMatchObject(failure('network', 'stopped after 10 redirects'));
    expect(await target('follow_redirects: false')()).toMatchObject(failure('not-accepted', 'follow_redirects is off'));
  });
});

describe('TLS', () => {
  const { ca, caFile, client } = certificates;

  it.each([
    ['files', { ca_file: caFile, cert_file: client.certFile, key_file: client.keyFile }],
    ['texts', { ca, cert: client.cert, key: client.key }],
  ])('presents the client certificate from %s', async (_form, tls) => {
    const { url } = await serve({ ca, requestCert: true });
    expect(await target(TRUST, url)()).toMatchObject({ reason: 'network' });
    expect(await target(`tls_config: ${JSON.stringify(tls)}`, url)()).toEqual(DELIVERED);
  });

  it.each([
    ['min_version: TLS13', { maxVersion: 'TLSv1.2' }],
    ['max_version: TLS12', { minVersion: 'TLSv1.3' }],
  ] as const)('honours %s', async (limit, tls) => {
    const { url } = await serve(tls);
    expect(await target(`tls_config: { ca_file: ${caFile}, ${limit} }`, url)()).toMatchObject(
      failure('network', 'protocol version'),
    );
  });
});

describe.each([
  ['1.1', TRUST],
  ['2.0', `${TRUST}, enable_http2: true`],
])('HTTP/%s', (httpVersion, keys) => {
  it('keeps many requests in flight, on new and on used connections', async () => {
    const secure = await serve({});
    const send = target(keys, secure.url);
    for (const total of [20, 40]) {
      const arrived = until(() => secure.received.length === total, { what: 'all requests at once' });
      secure.answer = () => arrived.then(() => ({ status: 204 }));
      for (const outcome of await Promise.all(Array.from({ length: 20 }, send))) expect(outcome).toEqual(DELIVERED);
    }
    for (const request of secure.received) expect(request).toMatchObject({ httpVersion, body });
  });

  it('recovers from an oversized answer and a lost connection', async () => {
    const secure = await serve({});
    const send = target(keys, secure.url);
    secure.answer = () => ({ status: 400, body: 'x'.repeat(1_000_000) });
    expect(await send()).toMatchObject({ outcome: 'refused' });
    secure.answer = () => {
      secure.disconnect();
      return hang();
    };
    expect(await send()).toMatchObject({ reason: 'network' });
    secure.answer = () => ({ status: 204 });
    expect(await send()).toEqual(DELIVERED);
  });
});

describe('a proxy', () => {
  it('tunnels HTTP/2, and alone gets its credentials and headers', async () => {
    const [proxy, secure] = await Promise.all([HttpProxy.listen(), serve({})]);
    cleanups.push(() => proxy.stop());
    const keys = `proxy_url: "http://u:p@${proxy.address}", proxy_connect_header: { Proxy-Key: [k] }`;
    expect(await target(`${keys}, enable_http2: true, ${TRUST}`, secure.url)()).toEqual(DELIVERED);
    expect(proxy.asked).toMatchObject([
      { method: 'CONNECT', headers: { 'proxy-authorization': basic('u:p'), 'proxy-key': 'k' } },
    ]);
    expect(secure.received).toMatchObject([{ httpVersion: '2.0' }]);
    expect(JSON.stringify(secure.received)).not.toContain('proxy-');
  });

  it('is taken from proxy_url or the environment, and bypassed for no_proxy', async () => {
    const proxy = await serve();
    await target(`proxy_url: "${proxy.url}"`)();
    await target(`proxy_url: "${proxy.url}", no_proxy: 127.0.0.0/8`)();
    await target('proxy_from_environment: true', 'http://store.localhost', {
      environment: { HTTP_PROXY: proxy.url },
    })();
    expect(proxy.received).toMatchObject([{ url: `${store.url}/`, body }, { url: 'http://store.localhost/' }]);
    expect(store.received).toHaveLength(1);
  });
});
