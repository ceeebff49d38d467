import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { fileURLToPath } from 'node:url';

import { afterAll, expect, test } from '@jest/globals';
import { createCertificates, runToEnd, tempDir, withoutTestVariables } from '@tandem/testing';

const folder = tempDir('dialing');
const { server: keyPair, caFile } = await createCertificates(folder.path);
const servers: Server[] = [];
afterAll(async () => {
  for (const server of servers) server.close();
  await folder.remove();
});

async function portOf(server: Server): Promise<number> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

function echo(socket: Socket): void {
  socket.on('error', () => undefined).pipe(socket);
}

/** Runs a script that sets `result`. The process must end by itself, so nothing may be left of an attempt. */
async function onSlowNetwork(script: string): Promise<unknown> {
  const source = `
    import { once } from 'node:events';
    import net from 'node:net';
    import tls from 'node:tls';
    import { setUpDialing } from '@tandem/runtime/dial';
    setUpDialing();
    const reply = (socket) => {
      socket.write('echo');
      return once(socket, 'data').then(String, (error) => error.code).finally(() => socket.end());
    };
    const all = async (keys, work) => Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await work(key)])));
    ${script}
    console.log(JSON.stringify(result));`;
  const preload = new URL('slow-network.mjs', import.meta.url);
  const { exit, output } = await runToEnd({
    name: 'node',
    command: process.execPath,
    args: [`--import=${preload.href}`, '--disable-warning=DEP0111', '--input-type=module', '--eval', source],
    cwd: fileURLToPath(new URL('.', preload)),
    env: { ...withoutTestVariables(), NODE_EXTRA_CA_CERTS: caFile },
  });
  expect([exit.code, output]).toEqual([0, expect.stringMatching(/^\{.*\}\s*$/u)]);
  return JSON.parse(output);
}

test.concurrent('a host is reached if one of its addresses answers, also after 700 ms', async () => {
  const [plain, secure] = await Promise.all([portOf(createServer(echo)), portOf(createTlsServer(keyPair, echo))]);
  const reached = ['near', 'far', 'far-twice', 'far-then-silent', 'silent-then-near', 'silent-then-far'];
  const result = await onSlowNetwork(`
    const result = await all(${JSON.stringify([...reached, 'down'])}, (name) => Promise.all([
      reply(net.connect(${plain}, name + '.test')),
      reply(tls.connect(${secure}, name + '.test', { servername: 'localhost' })),
    ]));`);
  expect(result).toEqual({
    ...Object.fromEntries(reached.map((name) => [name, ['echo', 'echo']])),
    down: ['ECONNREFUSED', 'ECONNREFUSED'],
  });
});

test.concurrent('a handshake has the name of the server, and never an IP address', async () => {
  const port = await portOf(
    createTlsServer(keyPair, (socket) => {
      socket.on('error', () => undefined).resume();
      socket.write(String(Reflect.get(socket, 'servername')));
    }),
  );
  const cases = [
    [{ host: 'localhost' }, 'localhost'],
    [{ host: '127.0.0.1' }, 'false'],
    [{ host: '127.0.0.1', servername: 'localhost.' }, 'localhost'],
    [{ host: 'near.test', servername: '127.0.0.1' }, 'false'],
    [{ host: '127.0.0.1', servername: '[::1]', rejectUnauthorized: false }, 'false'],
    [{ host: '127.0.0.1', servername: '127.0.0.2' }, 'ERR_TLS_CERT_ALTNAME_INVALID'],
    [{ host: 'near.test' }, 'ERR_TLS_CERT_ALTNAME_INVALID'],
  ].map(([options, name]) => [JSON.stringify(options), name]);
  const result = await onSlowNetwork(`
    const result = await all(${JSON.stringify(cases.map(([options]) => options))}, (options) =>
      reply(tls.connect({ port: ${port}, ...JSON.parse(options) })));`);
  expect(result).toEqual(Object.fromEntries(cases));
});

test.concurrent('Sentinels, their primary and the nodes of a Redis Cluster are named', async () => {
  const names: Record<string, unknown> = {};
  const redis = (role: string, answer: (command: string) => string): Promise<number> =>
    portOf(
      createTlsServer(keyPair, (socket) => {
        names[role] = Reflect.get(socket, 'servername');
        socket.on('error', () => undefined);
        socket.on('data', (data: Buffer) => socket.write(String(data).split(/^\*/mu).slice(1).map(answer).join('')));
      }),
    );
  const refuse = (): string => '-ERR no\r\n';
  const primary = String(await redis('primary', refuse));
  const address = `*2\r\n$9\r\nlocalhost\r\n$${primary.length}\r\n${primary}\r\n`;
  const sentinel = await redis('sentinel', (command) => (command.includes('get-master-addr') ? address : '*0\r\n'));
  const node = await redis('node', refuse);
  await onSlowNetwork(`
    const { openRedisLeaseStore } = await import('@tandem/leases/redis');
    const addresses = { sentinels: ['localhost:${sentinel}'], clusterNodes: ['localhost:${node}'] };
    const result = await all(Object.keys(addresses), async (key) => {
      const store = openRedisLeaseStore({ [key]: addresses[key], tls: () => ({}), timeoutMs: 60_000 });
      await store.list().catch(() => undefined);
      await store.close();
    });`);
  expect(names).toEqual({ sentinel: 'localhost', primary: 'localhost', node: 'localhost' });
});
