import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, test } from '@jest/globals';
import { remoteTransport } from '@tandem/alerts/admin';

import type { ProcessContext } from '../../src/process/context.ts';
import { configFromText } from '../../src/setup/config/load.ts';

const TOKEN = 'a1b2c3d4e5f6a1b2c3d4e5f6';

test.each([401, 403, 404])('the answer %i shows no token of console.alerts_url', async (status) => {
  const server = createServer(({ url }, response) => response.writeHead(status).end(url)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${TOKEN}`;
  const config = configFromText(`console: { alerts_url: "${url}" }`);
  const stopping = new AbortController();
  const context = { config: () => config, version: '1', now: Date.now, stopping: stopping.signal };
  const shown = await remoteTransport(context as ProcessContext)({ method: 'GET', path: '/silences' }).then(
    (answer) => answer?.text,
    String,
  );
  stopping.abort();
  server.close().closeAllConnections();
  expect(shown).not.toContain(TOKEN);
  expect(shown).toContain('/<secret>');
});

test('a refusal says why the user may not', async () => {
  const reason = 'this user may only read';
  const server = createServer((_, response) => response.writeHead(403).end(`${reason}\n`)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const config = configFromText(`console: { alerts_url: "${url}" }`);
  const stopping = new AbortController();
  const context = { config: () => config, version: '1', now: Date.now, stopping: stopping.signal };
  const shown = await remoteTransport(context as ProcessContext)({ method: 'POST', path: '/silences' }).catch(String);
  stopping.abort();
  server.close().closeAllConnections();
  expect(shown).toContain(`it answered 403 (${reason}); check console.alerts_url`);
});
