import { once } from 'node:events';
import { createSecureServer, type Http2SecureServer } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';

import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { createCertificates, tempDir, until } from '@tandem/testing';

import { HttpClient, type HttpRequest, Redactor } from '../../src/http-client/index.ts';

const folder = tempDir('dead-connections');
let certificates: Awaited<ReturnType<typeof createCertificates>>;
let server: Http2SecureServer;
let client: HttpClient;

beforeAll(async () => {
  certificates = await createCertificates(folder.path);
});
afterEach(async () => {
  await client.close();
  server.close();
});
afterAll(() => folder.remove());

/** A server whose connections stop answering at `die`, while later ones work. */
async function setUp(isHttp2: boolean, maxConnections: number) {
  const open = new Set<number | undefined>();
  const dead = new Set<number | undefined>();
  const unanswered: string[] = [];
  const { key, cert } = certificates.server;
  server = createSecureServer({ key, cert, allowHTTP1: true }, (request, response) => {
    request.resume();
    if (dead.has(request.socket.remotePort)) unanswered.push(request.httpVersion);
    else response.writeHead(204).end();
  });
  server.on('secureConnection', (socket: Socket) => {
    const { remotePort } = socket;
    open.add(remotePort);
    socket.on('close', () => open.delete(remotePort));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  client = new HttpClient(
    { tls_config: { ca_file: certificates.caFile }, follow_redirects: false, enable_http2: isHttp2 },
    { userAgent: 'test', environment: {}, redactor: new Redactor(), now: () => 0, maxConnections },
  );
  return {
    unanswered,
    die: () => open.forEach((port) => dead.add(port)),
    deadOpen: () => [...open].filter((port) => dead.has(port)).length,
    post: (limits: Partial<HttpRequest> = {}) =>
      client
        .request({ url, method: 'POST', headers: {}, body: 'x', redirects: 'resend', timeoutMs: 5000, ...limits })
        .then(
          ({ status }) => status,
          (error: unknown) => (error as Error).message,
        ),
  };
}

describe.each(['1.1', '2.0'])('over HTTP/%s, dead connections are closed and get no further request', (version) => {
  it('after a timeout, not even those that lay idle', async () => {
    const { post, die, deadOpen } = await setUp(version === '2.0', 0);
    await Promise.all([post(), post(), post()]);
    die();
    expect(await post({ timeoutMs: 50 })).toBe('no answer within 50 ms');
    expect(await Promise.all([post(), post(), post()])).toEqual([204, 204, 204]);
    await until(() => deadOpen() === 0, { what: 'the end of the dead connections' });
  });

  it('after the signal that ends the attempts of a receiver, not even one that waited for them', async () => {
    const { post, die, deadOpen, unanswered } = await setUp(version === '2.0', 1);
    await post();
    die();
    const attempt = new AbortController();
    const [first, waiting] = [post({ signal: attempt.signal }), post()];
    await until(() => unanswered.length > 0, { what: 'the first request' });
    attempt.abort();
    expect([await first, await waiting, await post()]).toEqual(['the request was aborted', 204, 204]);
    expect(unanswered).toEqual([version]);
    await until(() => deadOpen() === 0, { what: 'the end of the dead connection' });
  });
});
