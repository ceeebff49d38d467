import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

import { afterEach, expect, test } from '@jest/globals';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { Heirs } from '@tandem/rules/alerts';
import { encodeSnapshot } from '@tandem/rules/snapshots';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { WALL_CLOCK } from '@tandem/runtime/time';
import { until, untilPasses } from '@tandem/testing';

import { alertmanagerDiscoveries, type Resolve } from '../src/alertmanagers.ts';
import { Notifier } from '../src/notifier.ts';
import type { NotifierSettings } from '../src/settings.ts';
import { settingsOf, snapshotAt } from './rig.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

interface Post {
  readonly path: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly alerts: unknown;
}

/** Starts a stand-in for Alertmanager. It never answers while its status is 0. */
async function alertmanager(status: number): Promise<{ status: number; address: string; posts: Post[] }> {
  const state = { status, address: '', posts: [] as Post[] };
  const server = createServer((request, response) => {
    void json(request).then((alerts) => {
      if (state.status === 200) state.posts.push({ path: request.url, headers: request.headers, alerts });
      if (state.status > 0) response.writeHead(state.status).end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  cleanups.push(() => server.close().closeAllConnections());
  state.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return state;
}

function site(
  ageMs = 0,
  intervalMs = 3_600_000,
): { storage: MemoryLogStorage; fire: (tenant: string) => Promise<unknown> } {
  const storage = new MemoryLogStorage(() => Date.now() - ageMs);
  for (const name of ['rollups', 'samples', 'clusters']) {
    storage.create({ name, partitions: 2, policy: 'delete', maxRecordBytes: 1 << 20 });
  }
  const fire = (tenant: string): Promise<unknown> => {
    const second = Math.floor((Date.now() - ageMs) / 1000);
    const snapshot = snapshotAt(second, [{ name: 'A', fires: second }], { tenant, intervalMs });
    return new MemoryLog(storage).append(encodeSnapshot(snapshot, { group: 'id', topic: 'rollups', partition: 1 }));
  };
  return { storage, fire };
}

function start(storage: MemoryLogStorage, settings: () => NotifierSettings): { notifier: Notifier; metrics: Metrics } {
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const notifier = new Notifier({
    log: new MemoryLog(storage),
    settings,
    metrics,
    logger: NO_LOGGER,
    clock: WALL_CLOCK,
    group: 'notifier',
    userAgent: 'test',
    environment: {},
    rules: { configured: [], heirs: new Heirs([]) },
    topics: { rollups: 'rollups', clusters: 'clusters' },
    ownService: { name: 'tandem', find: () => Promise.resolve([]) },
  });
  notifier.start();
  cleanups.push(() => notifier.stop());
  return { notifier, metrics };
}

const shows = (metrics: Metrics, line: RegExp): Promise<unknown> =>
  untilPasses(String(line), async () => expect(await metrics.render()).toMatch(line));
const at = (...targets: string[]): object => ({ static_configs: [{ targets }] });

test('Alertmanagers that hang, fail or refuse hold up no other, and are counted', async () => {
  const [hanging, failing, refusing, good] = await Promise.all([
    alertmanager(0),
    alertmanager(503),
    alertmanager(400),
    alertmanager(200),
  ]);
  const { storage, fire } = site();
  const own = { path_prefix: '/am/', tenant_header: 'X-Scope-OrgID', authorization: { credentials: 'token' } };
  const settings = settingsOf({
    alertmanagers: [{ ...at(hanging.address, failing.address, refusing.address, good.address), ...own, timeout: '1h' }],
  });
  const { metrics } = start(storage, () => settings);
  await fire('team');
  await until(() => good.posts.length > 0, { what: 'the alert' });
  const time = expect.stringMatching(/^\d{4}-.*T.*\.\d{3}Z$/u);
  expect(good.posts[0]).toMatchObject({
    path: '/am/api/v2/alerts',
    headers: { 'x-scope-orgid': 'team', authorization: 'Bearer token', 'content-type': 'application/json' },
    alerts: [{ labels: { alertname: 'A', tandem_tenant: 'team' }, annotations: {}, startsAt: time, endsAt: time }],
  });
  await shows(metrics, new RegExp(`notifications_failing.*${failing.address}/.* 1\n`, 'u'));
  await shows(metrics, new RegExp(`notifications_errors_total.*${failing.address}/.* [1-9]`, 'u'));
  await shows(metrics, new RegExp(`notifications_dropped_total.*${refusing.address}/.*refused.* 1\n`, 'u'));
  failing.status = 200;
  await until(() => failing.posts.length > 0, { what: 'the retry' });
  await shows(metrics, new RegExp(`notifications_failing.*${failing.address}/.* 0\n`, 'u'));
});

test('having nowhere to send is shown, a reload mends it, and another instance takes over', async () => {
  const good = await alertmanager(200);
  const { storage, fire } = site();
  let settings = settingsOf();
  const first = start(storage, () => settings);
  await fire('default');
  await shows(first.metrics, /^tandem_rollup_notifications_without_destination 1$/mu);
  settings = settingsOf({ alertmanagers: [at(good.address)] });
  await until(() => good.posts.length === 1, { what: 'the alert' });
  await shows(first.metrics, /^tandem_rollup_notifications_without_destination 0$/mu);
  await first.notifier.stop();
  start(storage, () => settings);
  await until(() => good.posts.length === 2, { what: 'the alert from the next instance' });
  expect(good.posts).toMatchObject([1, 2].map(() => ({ alerts: [{ labels: { alertname: 'A' } }] })));
});

test('a removed group leaves the metric of late groups', async () => {
  const { storage, fire } = site();
  const settings = settingsOf();
  const { metrics } = start(storage, () => settings);
  const line = /^tandem_rollup_alerting_group_behind_seconds\{/mu;
  await fire('default');
  await shows(metrics, line);
  const last = snapshotAt(Math.ceil(Date.now() / 1000) + 1, [], { tenant: 'default', isFinal: true });
  await new MemoryLog(storage).append(encodeSnapshot(last, { group: 'id', topic: 'rollups', partition: 1 }));
  await untilPasses('the metric to go', async () => expect(await metrics.render()).not.toMatch(line));
});

test('a restart that turns alerting off resolves the alerts that were firing', async () => {
  const good = await alertmanager(200);
  const { storage, fire } = site(60_000, 1000);
  await fire('default');
  const log = new MemoryLog(storage);
  const earlier = await log.join({
    group: 'notifier',
    topics: ['rollups'],
    onClaim: (claim) => claim.commit(0, [], JSON.stringify({ aliveAtMs: Date.now() })),
  });
  await until(async () => (await log.committed('notifier', 'rollups', 0)) === 0, { what: 'the commit' });
  await earlier.leave();
  const settings = { ...settingsOf({ alertmanagers: [at(good.address)] }), isEnabled: false };
  const startedAtMs = Date.now();
  start(storage, () => settings);
  const sent = (): readonly { endsAt: string }[] => good.posts.flatMap(({ alerts }) => alerts as { endsAt: string }[]);
  await until(() => sent().some(({ endsAt }) => Date.parse(endsAt) < startedAtMs), { what: 'the resolution' });
  expect(sent().at(-1)).toMatchObject({ labels: { alertname: 'A' } });
});

test('Alertmanagers are found through DNS and relabeled, each name on its own', async () => {
  const relabel = [{ source_labels: ['__address__'], regex: 'old.*', action: 'drop' }];
  const entry = { dns_sd_configs: [{ names: ['missing', 'am'] }], scheme: 'https', relabel_configs: relabel };
  const resolve: Resolve = (name) =>
    name === 'am'
      ? Promise.resolve(['old', 'new'].map((host) => ({ name: `${host}.invalid`, port: 9093 })))
      : Promise.reject(new Error('not found'));
  const context = { userAgent: 'test', environment: {}, now: Date.now };
  const discoveries = settingsOf({ alertmanagers: [entry] }).alerting.alertmanagers.flatMap((config) =>
    alertmanagerDiscoveries(config, context, resolve),
  );
  const found = await Promise.allSettled(discoveries.map((discovery) => discovery.find(new AbortController().signal)));
  expect(found).toMatchObject([
    { value: [] },
    { status: 'rejected' },
    { value: [{ name: 'https://new.invalid:9093/api/v2/alerts' }] },
  ]);
});
