import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { createLogger, createMetrics } from '@tandem/runtime/telemetry';
import { launchTandem, runTandem, type TandemPeer, tempDir, until } from '@tandem/testing';
import { hashSync } from 'bcryptjs';

import { consoleRoutes } from '../../src/console/routes.ts';
import { configFromText } from '../../src/setup/config/load.ts';
import { composeProcess } from '../../src/process/pipeline/compose.ts';
import { SERVICES } from '../../src/process/pipeline/service-parts.ts';
import { alertnames, clusterOf, post, quickConfig } from '../commands/alerts/alerts-stage.ts';
import { WebhookSink } from '../commands/alerts/webhook-sink.ts';

const TANDEM = `
web: { enable_lifecycle: true, external_url: 'https://tandem.example.org/up/' }
alerts: { config_file: alertmanager.yml }
`;

describe('tandem up with an alertmanager.yml', () => {
  const folder = tempDir('alerts-up');
  const alertsFile = path.join(folder.path, 'alertmanager.yml');
  let sink: WebhookSink;
  let tandem: TandemPeer;

  beforeAll(async () => {
    sink = await WebhookSink.start();
    writeFileSync(alertsFile, quickConfig(sink.url));
    tandem = await launchTandem({ command: 'up', dir: folder.path, config: TANDEM });
  });
  afterAll(async () => {
    await tandem.stop();
    await sink.stop();
    await folder.remove();
  });

  const metrics = async (): Promise<string> => (await fetch(`${tandem.url}/metrics`)).text();
  const reload = async (): Promise<{ readonly status: number; readonly text: string }> => {
    const response = await fetch(`${tandem.url}/-/reload`, { method: 'POST' });
    return { status: response.status, text: await response.text() };
  };

  test.each([
    ['POST', '/api/v1/write', 400],
    ['GET', '/api/v1/ha/clusters', 200],
    ['GET', '/api/v2/status', 200],
    ['GET', '/api/v2/tandem/notifications', 200],
    ['GET', '/api/v1/alerts', 410],
    ['GET', '/', 200],
    ['GET', '/-/healthy', 200],
    ['GET', '/-/ready', 200],
    ['GET', '/federate', 200],
  ])('serves %s %s on the shared address', async (method, where, status) => {
    const response = await fetch(tandem.url + where, { method });
    await response.arrayBuffer();
    expect(response.status).toBe(status);
  });

  test('exposes the metrics of all services without duplicates', async () => {
    const names = (await metrics()).match(/^# HELP \S+/gmu) ?? [];
    expect(names).toEqual([...new Set(names)]);
    for (const name of ['tandem_ingest_', 'tandem_dedup_', 'tandem_forward_', 'alertmanager_alerts']) {
      expect(names).toContainEqual(expect.stringContaining(name));
    }
  });

  test('notifies, with links to the external URL', async () => {
    expect(await post(tandem, { alertname: 'Up' })).toBe(200);
    await until(() => sink.count('Up') > 0, { what: 'the notification' });
    expect(sink.deliveries[0]?.externalURL).toBe('https://tandem.example.org/up');
  });

  test('merges a pair’s alerts by its tenant’s replica label, leaving other alerts unchanged', async () => {
    const posted = async (alertname: string, cluster: object): Promise<readonly unknown[]> => {
      for (const own of ['a', 'b']) expect(await post(tandem, { alertname, own, ...cluster })).toBe(200);
      const filter = encodeURIComponent(`alertname="${alertname}"`);
      const response = await fetch(`${tandem.url}/api/v2/alerts?filter=${filter}`);
      return ((await response.json()) as readonly { readonly labels: unknown }[]).map(({ labels }) => labels);
    };
    expect(await posted('Before', { zone: 'prod' })).toHaveLength(2);
    const tandemFile = path.join(folder.path, 'up.yaml');
    writeFileSync(
      tandemFile,
      `${TANDEM}dedup: { overrides: [{ tenant: t, cluster_label: zone, replica_label: own }] }\n`,
    );
    expect(await reload()).toMatchObject({ status: 200, text: expect.stringContaining('dedup.overrides') });
    expect(await posted('Behind', { zone: 'prod' })).toEqual([{ alertname: 'Behind', zone: 'prod' }]);
    expect(await posted('Others', { cluster: 'prod' })).toHaveLength(2);
    writeFileSync(tandemFile, TANDEM);
    expect((await reload()).status).toBe(200);
  });

  test('reloads the two configuration files independently', async () => {
    const tandemFile = path.join(folder.path, 'up.yaml');
    writeFileSync(alertsFile, quickConfig(sink.url).replace('receiver: sink', 'receiver: nobody'));
    writeFileSync(tandemFile, `${TANDEM}log: { level: debug }\n`);
    const badAlerts = await reload();
    expect(badAlerts).toEqual({
      status: 500,
      text: expect.stringMatching(/alertmanager\.yml:2:\d+: undefined receiver "nobody".*\nApplied: log\.level\n$/su),
    });
    expect(await metrics()).toMatch(/^alertmanager_config_last_reload_successful 0$/mu);
    expect(await metrics()).toMatch(/^tandem_config_last_reload_successful 1$/mu);

    writeFileSync(alertsFile, quickConfig(sink.url).replace('1h', '2h'));
    writeFileSync(tandemFile, `${TANDEM}lag: {}\n`);
    tandem.process.signal('SIGHUP');
    await until(async () => /^tandem_config_last_reload_successful 0$/mu.test(await metrics()), { what: 'the reload' });
    await until(async () => /^alertmanager_config_last_reload_successful 1$/mu.test(await metrics()), {
      what: 'the alerts configuration to be taken',
    });
    writeFileSync(tandemFile, TANDEM);
    expect(await reload()).toMatchObject({ status: 200, text: expect.stringContaining('alertmanager.yml') });
  });

  test('shuts down cleanly and keeps alerts across a restart', async () => {
    expect(await tandem.process.stop()).toEqual({ code: 0, signal: null });
    await tandem.process.start();
    expect(await alertnames(tandem)).toContain('Up');
    expect(await clusterOf(tandem)).toMatchObject({ status: 'ready', peers: [expect.anything()] });
  });
});

test('one web configuration protects both the sample and the alert routes', async () => {
  const folder = tempDir('alerts-up-users');
  const at = (name: string): string => path.join(folder.path, name);
  writeFileSync(at('web.yml'), `basic_auth_users: { alice: ${hashSync('opensesame', 4)} }\n`);
  writeFileSync(at('alertmanager.yml'), quickConfig('http://127.0.0.1:9/'));
  const config = configFromText(`
web: { config_file: ${at('web.yml')} }
alerts: { config_file: ${at('alertmanager.yml')} }
storage: { path: ${at('data')} }
`);
  const { app, server } = await composeProcess({
    config,
    services: SERVICES,
    defaultAddress: { host: '127.0.0.1', port: 0 },
    logger: createLogger({ level: 'error', format: 'logfmt' }),
    metrics: createMetrics({ version: '1' }),
    instance: 'one',
    version: '1',
    readConfig: () => config,
    console: consoleRoutes,
  });
  await app.start();
  const authorization = `Basic ${Buffer.from('alice:opensesame').toString('base64')}`;
  const statusOf = async (where: string, headers: Record<string, string> = {}): Promise<number> => {
    const response = await fetch(server.url + where, { headers });
    await response.arrayBuffer();
    return response.status;
  };
  for (const where of ['/api/v1/ha/clusters', '/api/v2/alerts', '/', '/metrics']) {
    expect([where, await statusOf(where), await statusOf(where, { authorization })]).toEqual([where, 401, 200]);
  }
  await app.stop();
  await folder.remove();
});

test('up and check config exit with 2 on an invalid alertmanager.yml', async () => {
  const folder = tempDir('alerts-up-bad');
  const file = path.join(folder.path, 'tandem.yaml');
  writeFileSync(file, 'alerts: { config_file: bad.yml }\n');
  writeFileSync(path.join(folder.path, 'bad.yml'), 'route: { receiver: a }\nfoo: 1\nreceivers: [{ name: a }]\n');
  for (const command of [
    ['up', `--config.file=${file}`],
    ['check', 'config', file],
  ]) {
    const { exit, output } = await runTandem(command, { cwd: folder.path });
    expect(output).toMatch(/^alerts\.config_file: .*bad\.yml:2:1: field foo not found/u);
    expect(exit.code).toBe(2);
  }
  // `tandem alerts` reads the same file but uses Alertmanager's exit code.
  const alone = await runTandem(['alerts', `--tandem.config-file=${file}`], { cwd: folder.path });
  expect(alone.output).toMatch(/bad\.yml:2:1: field foo not found/u);
  expect(alone.exit.code).toBe(1);
  await folder.remove();
});
