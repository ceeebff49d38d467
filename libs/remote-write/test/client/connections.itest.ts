import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';

import { expect, test } from '@jest/globals';
import { createCertificates, tempDir, until } from '@tandem/testing';

import { RemoteWriteClient, type WriteRequest } from '../../src/client/index.ts';
import { Target } from './target.ts';

const REQUEST: WriteRequest = { body: Buffer.from('body'), protocol: 'v1' };

test.each([
  ['a minute has passed', 60_000],
  ['the clock was set back', -3_600_000],
])('a busy connection is replaced once %s, so that its name is looked up again', async (_when, stepMs) => {
  const target = await Target.listen();
  let nowMs = Date.now();
  const client = new RemoteWriteClient({ url: target.url, maxConnections: 1, now: () => nowMs });
  try {
    await client.send(REQUEST);
    nowMs += 59_000;
    await client.send(REQUEST);
    expect(target.connections).toBe(1);
    nowMs += stepMs;
    expect(await client.send(REQUEST)).toMatchObject({ outcome: 'delivered' });
    expect(target.connections).toBe(2);
  } finally {
    await Promise.all([client.close(), target.close()]);
  }
});

test('a request in flight ends on its own connection when that is replaced', async () => {
  const target = await Target.listen();
  let nowMs = Date.now();
  const client = new RemoteWriteClient({ url: target.url, now: () => nowMs });
  try {
    target.reply = 'hang';
    const slow = client.send(REQUEST);
    await until(() => target.hanging.length === 1, { what: 'the slow request' });
    target.reply = { status: 204 };
    nowMs += 60_000;
    await client.send(REQUEST);
    target.hanging[0]?.writeHead(204).end();
    expect(await slow).toMatchObject({ outcome: 'delivered' });
  } finally {
    await Promise.all([client.close(), target.close()]);
  }
});

test('an HTTP/2 connection that stops answering is not used again', async () => {
  const folder = tempDir('http2');
  const { caFile, server: identity } = await createCertificates(folder.path);
  const server = createSecureServer({ key: identity.key, cert: identity.cert });
  let sessions = 0;
  server.on('session', (session) => {
    const isDead = ++sessions === 1;
    session.on('stream', (stream) => {
      stream.on('error', () => undefined).resume();
      if (!isDead) stream.respond({ ':status': 204 });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new RemoteWriteClient({
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    http: { enable_http2: true, tls_config: { ca_file: caFile } },
    maxConnections: 1,
    timeoutMs: 500,
    now: () => 0,
  });
  try {
    await until(async () => (await client.send(REQUEST)).outcome === 'delivered', { what: 'a delivery' });
    expect(sessions).toBeGreaterThan(1);
  } finally {
    await client.close();
    server.close();
    await folder.remove();
  }
});
