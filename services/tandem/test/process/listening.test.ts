import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { afterAll, beforeEach, expect, test } from '@jest/globals';
import type { ServerSecurity } from '@tandem/runtime/server';
import { tempDir } from '@tandem/testing';

import { chooseListening, type Listening, type ListeningRequest, whileUsersLast } from '../../src/process/listening.ts';

const root = tempDir('listening');
afterAll(() => root.remove());

let folders = 0;
let folder = '';
beforeEach(() => {
  folder = join(root.path, String(folders++));
});

const LOOPBACK = { host: '127.0.0.1', port: 9460 };
const EVERYWHERE = { host: '', port: 9460 };
const USERS = { asksForPassword: true, tls: undefined };
const BOTH_LINES = /--web\.listen-address=:9460.*--web\.listen-address=127\.0\.0\.1:9460/u;

function start(changes: Partial<ListeningRequest> = {}): Listening {
  const request = { named: undefined, defaultPort: 9460, hasKey: true, security: undefined, folder, needsFolder: true };
  return chooseListening({ ...request, environment: {}, ...changes });
}

function store(path: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), '');
}

function tlsWith(verifiesEveryClient: boolean): ListeningRequest['security'] {
  const tls = { context: () => ({}), version: () => 0, requestsClientCert: true, refusal: () => undefined };
  return { tls: { ...tls, verifiesEveryClient: () => verifiesEveryClient } };
}

test.each<[string, Partial<ListeningRequest>, object]>([
  ['nothing', {}, LOOPBACK],
  ['an address', { named: EVERYWHERE }, EVERYWHERE],
  ['users', { security: USERS }, EVERYWHERE],
  ['users and an address', { security: USERS, named: LOOPBACK }, LOOPBACK],
  ['TLS for everybody', { security: tlsWith(false) }, LOOPBACK],
  ['verified client certificates', { security: tlsWith(true) }, EVERYWHERE],
])('a process with %s has its address at every start', (_, changes, address) => {
  expect(start(changes).address).toEqual(address);
  store('log/head');
  expect(start(changes).address).toEqual(address);
});

test.each(['log/head', 'log/data.mdb', 'leases/data.mdb', 'alerts/a@b/nflog', 'silences', 'nflog'])(
  'a folder that had %s before needs an address or users, however often it is started',
  (path) => {
    store(path);
    expect(start).toThrow(BOTH_LINES);
    expect(start).toThrow(BOTH_LINES);
    expect(start({ named: LOOPBACK }).address).toEqual(LOOPBACK);
    expect(start({ security: USERS }).address).toEqual(EVERYWHERE);
    expect(start).toThrow(BOTH_LINES);
  },
);

test.each<[string, Partial<ListeningRequest>, object]>([
  ['*', {}, EVERYWHERE],
  ['[::1]', {}, { host: '::1', port: 9460 }],
  ['127.0.0.1', { security: USERS }, LOOPBACK],
  ['*', { named: LOOPBACK }, LOOPBACK],
])(
  'the default host %s names the address unless the operator has, also on an earlier log',
  (host, changes, address) => {
    store('log/head');
    expect(start({ ...changes, environment: { TANDEM_DEFAULT_LISTEN_HOST: host } }).address).toEqual(address);
  },
);

test('an empty default host counts as unset, and one with a port is refused', () => {
  expect(start({ environment: { TANDEM_DEFAULT_LISTEN_HOST: '' } }).address).toEqual(LOOPBACK);
  expect(() => start({ environment: { TANDEM_DEFAULT_LISTEN_HOST: ':9460' } })).toThrow('a host without a port');
});

test('the links of the alerts service are not taken for files of Alertmanager, but those are after a way back', () => {
  start();
  store('alerts/@/silences');
  symlinkSync('alerts/@/silences', join(folder, 'silences'));
  expect(start().address).toEqual(LOOPBACK);
  store('nflog');
  expect(start).toThrow('Alertmanager has used');
});

test('a service whose users are gone needs an address once, and its neighbours do not', () => {
  start({ security: USERS });
  store('log/head');
  expect(start).toThrow(BOTH_LINES);
  expect(start({ defaultPort: 9462 }).reason).toBe('no-users');
  start({ named: LOOPBACK });
  expect(start().address).toEqual(LOOPBACK);
});

test('a service that needs no disk gets no folder', () => {
  start({ needsFolder: false, security: USERS });
  expect(existsSync(folder)).toBe(false);
});

test('a process on all interfaces asks senders to retry while its users are gone', () => {
  const security = { ...USERS };
  const inner: ServerSecurity = {
    tls: undefined,
    headers: () => ({}),
    admit: ({ headers }) => ({ outcome: 'admitted', headers }),
  };
  const guard = whileUsersLast(start({ security }), inner);
  const request = { method: 'POST', path: '/api/v1/write', route: '/api/v1/write', headers: {} };
  expect(guard.admit(request)).toMatchObject({ outcome: 'admitted' });
  security.asksForPassword = false;
  expect(guard.admit(request)).toMatchObject({ outcome: 'refused', response: { status: 503 } });
});
