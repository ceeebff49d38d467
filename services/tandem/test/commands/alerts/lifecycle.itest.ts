import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import {
  type AlertsPeer,
  type AlertsPeerOptions,
  freePort,
  launchAlerts,
  runTandem,
  tempDir,
  until,
  untilPasses,
} from '@tandem/testing';
import { hashSync } from 'bcryptjs';

import { quickConfig } from './alerts-stage.ts';

const CONFIG = quickConfig('http://127.0.0.1:9/');
const folders = [tempDir('alerts-cli')];
const peers: AlertsPeer[] = [];

afterEach(async () => {
  for (const peer of peers.splice(0)) await peer.process.stop();
});
afterAll(async () => {
  for (const folder of folders) await folder.remove();
});

async function start(options: Partial<AlertsPeerOptions> = {}): Promise<AlertsPeer> {
  const folder = tempDir('alerts-life');
  folders.push(folder);
  const peer = await launchAlerts({ config: CONFIG, dir: folder.path, ...options });
  peers.push(peer);
  return peer;
}

function run(...args: readonly string[]): ReturnType<typeof runTandem> {
  return runTandem(['alerts', ...args], { cwd: folders[0]?.path ?? '.' });
}

function reload(peer: AlertsPeer): Promise<Response> {
  return fetch(`${peer.url}/-/reload`, { method: 'POST' });
}

async function metric(peer: AlertsPeer, name: string): Promise<number> {
  const text = await (await fetch(`${peer.url}/metrics`)).text();
  return Number(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'mu').exec(text)?.[1]);
}

describe('the command line of tandem alerts', () => {
  test('prints all flags in Alertmanager’s format', async () => {
    const { exit, output } = await run('--help-long');
    expect(exit.code).toBe(0);
    expect(output).toMatch(/^usage: tandem alerts \[<flags>\]/mu);
    expect(output).toContain('--config.file=alertmanager.yml');
  });

  test('handles --version itself', async () => {
    const { exit, output } = await run('--web.timeout=5', '--version');
    expect({ code: exit.code, output }).toMatchObject({
      code: 0,
      output: expect.stringMatching(/^tandem alerts, version /u),
    });
  });

  test('exits with 1 on an unknown flag', async () => {
    const { exit, output } = await run('--foo');
    expect([exit.code, output]).toEqual([1, "tandem alerts: error: unknown long flag '--foo', try --help\n"]);
  });

  test.each([
    [
      'a configuration with a problem',
      ['--config.file=bad.yml'],
      /err="error loading configuration file: bad\.yml:2:1: field foo not found/u,
    ],
    ['a missing configuration', ['--config.file=none.yml'], /err=.*none\.yml/u],
    [
      'an unknown feature',
      ['--config.file=bad.yml', '--enable-feature=xx'],
      /unknown option 'xx' for --enable-feature/u,
    ],
    ['an invalid address', ['--web.listen-address=abc'], /cannot listen on/u],
    ['an invalid external URL', ['--web.external-url=foo'], /failed to determine external URL/u],
    ['a web configuration with a problem', ['--config.file=good.yml', '--web.config.file=bad.yml'], /bad\.yml/u],
    ['a Tandem configuration with a problem', ['--tandem.stream.driver=carrier-pigeon'], /stream\.driver/u],
  ])('exits with 1 on %s', async (_what, flags, line) => {
    const dir = folders[0]?.path ?? '.';
    writeFileSync(path.join(dir, 'bad.yml'), 'route: { receiver: a }\nfoo: 1\nreceivers: [{ name: a }]\n');
    writeFileSync(path.join(dir, 'good.yml'), CONFIG);
    const { exit, output } = await run(...flags);
    expect(output).toMatch(line);
    expect(output).toMatch(/level=ERROR msg="tandem alerts exited with error"/u);
    expect(exit.code).toBe(1);
  });
});

describe('a running tandem alerts', () => {
  test('logs its address in logfmt, becomes ready and exits with 0 on SIGTERM', async () => {
    const peer = await start();
    const [line] = await peer.process.waitForLine(/^time=\S+ level=INFO msg="Listening on".*$/mu);
    expect(line).toContain(`address=${new URL(peer.url).host}`);
    await untilPasses('readiness', async () => expect(await (await fetch(`${peer.url}/-/ready`)).text()).toBe('OK'));
    expect(await peer.process.stop()).toEqual({ code: 0, signal: null });
  });

  test('listens on all configured addresses', async () => {
    const port = await freePort();
    const peer = await start({ flags: [`--web.listen-address=127.0.0.1:${port}`] });
    for (const url of [peer.url, `http://127.0.0.1:${port}`]) {
      expect((await fetch(`${url}/api/v2/status`)).status).toBe(200);
    }
  });

  test('serves under a route prefix and redirects the root to it', async () => {
    const peer = await start({ flags: ['--web.external-url=http://example.org/am/'] });
    expect((await fetch(`${peer.url}/am/api/v2/status`)).status).toBe(200);
    expect((await fetch(`${peer.url}/am/metrics`)).status).toBe(200);
    expect((await fetch(`${peer.url}/`, { redirect: 'manual' })).headers.get('location')).toBe('/am');
  });

  test('reloads on SIGHUP and POST /-/reload, and keeps the old configuration if the new one is invalid', async () => {
    const peer = await start();
    const hash = await metric(peer, 'alertmanager_config_hash');
    writeFileSync(peer.configFile, CONFIG.replace('1h', '2h'));
    peer.process.signal('SIGHUP');
    await until(async () => (await metric(peer, 'alertmanager_config_hash')) !== hash, { what: 'the other hash' });
    writeFileSync(peer.configFile, CONFIG.replace('receiver: sink', 'receiver: nobody'));
    const refused = await reload(peer);
    expect(refused.status).toBe(500);
    expect(await refused.text()).toMatch(/^failed to reload config: .*undefined receiver "nobody" used in route\n$/u);
    expect(await metric(peer, 'alertmanager_config_last_reload_successful')).toBe(0);
    writeFileSync(peer.configFile, CONFIG);
    const taken = await reload(peer);
    expect([taken.status, await taken.text()]).toEqual([200, '']);
    expect(await metric(peer, 'alertmanager_config_hash')).toBe(hash);
    expect(await metric(peer, 'alertmanager_config_last_reload_successful')).toBe(1);
    expect((await fetch(`${peer.url}/-/reload`)).status).toBe(405);
  });

  test('says at a reload which of Tandem’s keys it uses and takes only after a restart', async () => {
    const folder = tempDir('alerts-keys');
    folders.push(folder);
    const file = path.join(folder.path, 'own.yaml');
    writeFileSync(file, '{}');
    const peer = await start({ dir: folder.path, flags: [`--tandem.config-file=${file}`] });
    writeFileSync(file, 'ingest: { default_tenant: shop }\ndedup: { failover_timeout: 2m }');
    await reload(peer);
    expect((await (await fetch(`${peer.url}/metrics`)).text()).match(/^tandem_config_awaiting_restart.*/gmu)).toEqual([
      'tandem_config_awaiting_restart{key="ingest.default_tenant"} 1',
    ]);
  });

  test.each(['--web.config.file=web.yml', '--tandem.web.config-file=web.yml'])(
    'requires a password for all but the health checks with %s',
    async (flag) => {
      const folder = tempDir('alerts-users');
      folders.push(folder);
      writeFileSync(path.join(folder.path, 'web.yml'), `basic_auth_users: { alice: ${hashSync('opensesame', 4)} }\n`);
      const peer = await start({ dir: folder.path, flags: [flag] });
      expect((await fetch(`${peer.url}/-/healthy`)).status).toBe(200);
      expect((await fetch(`${peer.url}/api/v2/status`)).status).toBe(401);
      const authorization = `Basic ${Buffer.from('alice:opensesame').toString('base64')}`;
      expect((await fetch(`${peer.url}/api/v2/status`, { headers: { authorization } })).status).toBe(200);
    },
  );

  test('takes web.external_url without making its path a route prefix', async () => {
    const peer = await start({ flags: ['--tandem.web.external-url=https://tandem.example/tandem/'] });
    const headers = { origin: 'https://tandem.example', 'x-forwarded-host': 'tandem.example' };
    expect((await fetch(`${peer.url}/api/v2/status`, { headers })).status).toBe(200);
  });

  test('without settings, merges a pair’s alerts, keeps tenants apart and refuses other pages', async () => {
    const peer = await start({});
    const url = `${peer.url}/api/v2/alerts`;
    const post = async (__replica__: string, more: Readonly<Record<string, string>> = {}): Promise<number> => {
      const headers = { 'content-type': 'application/json', ...more };
      const body = JSON.stringify([{ labels: { alertname: 'Pair', __replica__ } }]);
      return (await fetch(url, { method: 'POST', headers, body })).status;
    };
    expect([await post('a'), await post('b'), await post('a', { 'x-scope-orgid': 'shop' })]).toEqual([200, 200, 200]);
    expect(await post('a', { origin: 'https://other.example' })).toBe(403);
    expect((await fetch(url, { headers: { 'x-forwarded-host': 'other.example' } })).status).toBe(403);
    const alerts = (await (await fetch(url)).json()) as readonly { labels: unknown }[];
    expect(alerts).toHaveLength(2);
    expect(alerts.map(({ labels }) => labels)).toEqual(
      expect.arrayContaining([{ alertname: 'Pair' }, { alertname: 'Pair', tandem_tenant: 'shop' }]),
    );
  });

  test('merges alerts that differ only in alerts.drop_labels', async () => {
    const folder = tempDir('alerts-dropped');
    folders.push(folder);
    const file = path.join(folder.path, 'tandem.yaml');
    writeFileSync(file, 'alerts: { drop_labels: [replica] }\n');
    const peer = await start({ dir: folder.path, flags: [`--tandem.config-file=${file}`] });
    const body = (replica: string) => JSON.stringify([{ labels: { alertname: 'Pair', replica } }]);
    for (const replica of ['a', 'b']) {
      const headers = { 'content-type': 'application/json' };
      await fetch(`${peer.url}/api/v2/alerts`, { method: 'POST', headers, body: body(replica) });
    }
    const alerts = (await (await fetch(`${peer.url}/api/v2/alerts`)).json()) as readonly { labels: unknown }[];
    expect(alerts.map(({ labels }) => labels)).toEqual([{ alertname: 'Pair' }]);
  });
});
