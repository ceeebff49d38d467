import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { documentedRoutes, httpOk, until } from '@tandem/testing';

import {
  ALERTMANAGER_YML,
  type Answer,
  call,
  type GuardedProcess,
  JSON_TYPE,
  signedIn,
  startGuarded,
  usersYml,
  writing,
} from './guarded-process.ts';

/** It has no sending_users, because a tenant's user is confined without that list too. */
const CONFIG = `
web:
  config_file: $DIR/web.yml
  steering_users: [admin]
  enable_lifecycle: true
  senders_listen_address: 127.0.0.1:0
  allowed_hosts: [localhost]
  allowed_origins: ['https://karma.example']
stream: { partitions: 1 }
alerts: { config_file: $DIR/alertmanager.yml }
ingest:
  credentials:
    - { username: one, tenant: team1 }
    - { username: two, tenant: team2 }
    - { username: gateway, any_tenant: true }`;

let tandem: GuardedProcess;
let main: string;
let senders: string;

beforeAll(async () => {
  const files = { 'web.yml': usersYml('admin', 'one', 'two', 'gateway'), 'alertmanager.yml': ALERTMANAGER_YML };
  tandem = await startGuarded(CONFIG, files);
  main = tandem.server.url;
  senders = `http://127.0.0.1:${tandem.server.addresses.at(-1)?.port ?? 0}`;
  await until(() => httpOk(`${senders}/-/ready`, signedIn('one')), { what: 'readiness' });
});
afterAll(() => tandem.stop());

/** Asks for every path of the server and the reference with every method, and lists what is not refused with 403. */
async function admitted(url: string, user: string): Promise<readonly string[]> {
  const paths = new Set([...tandem.server.routes, ...documentedRoutes()].map(({ path }) => path));
  const found: string[] = [];
  for (const path of paths) {
    for (const method of ['GET', 'POST', 'PUT', 'DELETE']) {
      const where = url + path.replace(/:\w+|\{\w+\}|\*/u, 'session');
      const { status } = await call(where, { method, headers: signedIn(user) });
      // The route of /federate takes every method, to refuse them itself.
      if (status !== 403 && !(path === '/federate' && status === 405)) found.push(`${method} ${path}`);
    }
  }
  return found.toSorted();
}

const HEALTH = ['GET /-/healthy', 'GET /-/ready'];

test('a tenant’s user is refused every route but those of its own data, each at one address', async () => {
  const writes = tandem.server.routes.filter(({ takesSamples }) => takesSamples).map(({ path }) => `POST ${path}`);
  expect(await admitted(main, 'one')).toEqual([...HEALTH, 'GET /federate']);
  expect(await admitted(senders, 'one')).toEqual([...HEALTH, ...writes, 'POST /api/v2/alerts'].toSorted());
  expect((await call(`${senders}/api/v1/write`, withUser('one', writing('prod')))).status).toBe(204);
  expect((await call(`${main}/metrics`, { headers: signedIn('one') })).text).toContain('ingest.credentials');
});

test('the senders’ address serves an operator no more than a sender', async () => {
  expect(await admitted(senders, 'admin')).toEqual(await admitted(senders, 'one'));
});

function withUser(
  user: string,
  init: Omit<RequestInit, 'headers'> & { headers: Readonly<Record<string, string>> },
): RequestInit {
  return { ...init, headers: { ...init.headers, ...signedIn(user) } };
}

function post(user: string, alert: object, headers: Readonly<Record<string, string>> = {}): Promise<Answer> {
  const init = { method: 'POST', headers: { ...JSON_TYPE, ...headers }, body: JSON.stringify([alert]) };
  return call(`${senders}/api/v2/alerts`, withUser(user, init));
}

async function firing(): Promise<readonly unknown[]> {
  const { text } = await call(`${main}/api/v2/alerts`, { headers: signedIn('admin') });
  return (JSON.parse(text) as { labels: object }[]).map(({ labels }) => labels);
}

test('a tenant resolves its own alerts, and nobody else’s', async () => {
  const labels = { alertname: 'Down' };
  const ofTwo = { ...labels, tandem_tenant: 'team2' };
  const startsAt = new Date(Date.now() - 60_000).toISOString();
  const ended = { startsAt, endsAt: new Date(Date.now() - 1000).toISOString() };
  await post('two', { labels, startsAt });
  await post('admin', { labels, startsAt });
  await post('one', { labels, ...ended });
  await post('one', { labels: ofTwo, ...ended });
  expect((await post('one', { labels, ...ended }, { 'x-scope-orgid': 'team2' })).status).toBe(403);
  expect((await post('one', { labels: {} })).status).toBe(400);
  expect(new Set(await firing())).toEqual(new Set([labels, ofTwo]));
  await post('two', { labels, ...ended });
  expect(await firing()).toEqual([labels]);
});

test('a gateway resolves only the alert of the tenant that it names', async () => {
  const labels = { alertname: 'PassedOn' };
  const startsAt = new Date(Date.now() - 60_000).toISOString();
  const endsAt = new Date(Date.now() - 1000).toISOString();
  await post('gateway', { labels, startsAt }, { 'x-scope-orgid': 'team1' });
  await post('gateway', { labels, startsAt }, { 'x-scope-orgid': 'team2' });
  await post('gateway', { labels, startsAt, endsAt }, { 'x-scope-orgid': 'team2' });
  expect(await firing()).toContainEqual({ ...labels, tandem_tenant: 'team1' });
  expect(await firing()).not.toContainEqual({ ...labels, tandem_tenant: 'team2' });
});

test('only the pages of a listed origin can read the alerts', async () => {
  const from = async (origin: string): Promise<unknown> => {
    const { status, headers } = await call(`${main}/api/v2/alerts`, { headers: { origin, ...signedIn('admin') } });
    return [status, headers.get('access-control-allow-origin')];
  };
  expect(await from('https://karma.example')).toEqual([200, 'https://karma.example']);
  expect(await from('https://other.example')).toEqual([403, null]);
});
