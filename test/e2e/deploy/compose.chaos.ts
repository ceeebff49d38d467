import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';

import { afterEach, expect, test } from '@jest/globals';
import {
  acquireBinary,
  httpOk,
  kafkaProcess,
  launch,
  type LaunchedProcess,
  portOpen,
  program,
  prometheus3,
  redisServer,
  ROOT,
  startKafka,
  tempDir,
  untilPasses,
  victoriaMetrics,
  withoutTestVariables,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { compose, ComposeProject } from './compose-project.ts';
import { outputOf } from './output-of.ts';

const haproxy = program({ binary: 'haproxy', debianPackage: 'haproxy' });
const describeWith = await requires(compose, prometheus3, victoriaMetrics, kafkaProcess, redisServer, haproxy);
const TANDEM = join(ROOT, 'services/tandem/bin/tandem.js');
const SCRAPE_INTERVAL_MS = 5000;
const STACK_TIMEOUT_MS = 600_000;

const cleanUps: (() => unknown)[] = [];

function load(stack: string): Promise<ComposeProject> {
  const folder = tempDir('compose');
  cleanUps.push(() => folder.remove());
  return ComposeProject.load(stack, folder.path);
}

/** Starts a program with the command and environment of a service. */
async function start(
  project: ComposeProject,
  name: string,
  binary: string,
  ...flags: string[]
): Promise<LaunchedProcess> {
  const { args, env } = await project.prepare(name);
  const command = await acquireBinary({ binary });
  const started = await launch({
    name,
    command,
    args: [...args, ...flags],
    env,
    ready: () => portOpen(project.port(name)),
  });
  cleanUps.push(() => started.kill());
  return started;
}

/** Adds the working directory and the variable that the image sets. */
async function prepareTandem(project: ComposeProject, name: string) {
  const { root, args, env } = await project.prepare(name);
  const variables = { ...withoutTestVariables(), TANDEM_STORAGE_PATH: join(root, 'var/lib/tandem'), ...env };
  return { args, options: { cwd: join(root, 'etc/tandem'), env: variables } };
}

async function startTandem(project: ComposeProject, name: string): Promise<void> {
  const { args, options } = await prepareTandem(project, name);
  const started = await launch({
    ...options,
    name,
    command: TANDEM,
    args: [...args, `--web.listen-address=127.0.0.1:${project.port(name)}`],
    ready: () => httpOk(`${project.url(name)}/-/ready`),
  });
  cleanUps.push(() => started.kill());
}

/** Kafka's image turns KAFKA_LOG_DIRS into log.dirs, and so on. */
async function startBroker(project: ComposeProject): Promise<void> {
  const { env } = await project.prepare('kafka');
  const properties = Object.entries(env).map(
    ([name, value]) => [name.replace('KAFKA_', '').replaceAll('_', '.').toLowerCase(), value] as const,
  );
  const broker = await startKafka({
    properties: { 'broker.session.timeout.ms': '60000', ...Object.fromEntries(properties) },
  });
  cleanUps.push(() => broker.stop());
}

async function get(url: string): Promise<string> {
  return (await fetch(url)).text();
}

async function stored(project: ComposeProject, selector: string) {
  const lines = await get(`${project.url('victoria')}/api/v1/export?match[]=${encodeURIComponent(selector)}`);
  return (lines.match(/.+/g) ?? []).map(
    (line) => JSON.parse(line) as { metric: Record<string, string>; timestamps: number[]; values: number[] },
  );
}

/** Follows the README: starts the pair and the store, and stops the elected replica. */
async function expectFailover(project: ComposeProject, dedup: string, instances: number): Promise<void> {
  const replica = (name: string) =>
    start(project, name, 'prometheus', `--web.listen-address=127.0.0.1:${project.port(name)}`);
  await start(project, 'victoria', 'victoria-metrics', `-httpListenAddr=127.0.0.1:${project.port('victoria')}`);
  const elected = await replica('prometheus-a');
  await untilPasses('every Tandem process is scraped', async () => {
    const series = await stored(project, 'up{job="tandem",prometheus="example",prometheus_replica=""}');
    expect(series.filter(({ values }) => values.includes(1))).toHaveLength(instances);
  });
  await replica('prometheus-b');
  const up = `up{instance="127.0.0.1:${project.port(dedup)}"}`;
  await untilPasses('the standby scrapes too', async () => {
    expect(await get(`${project.url('prometheus-b')}/api/v1/query?query=${encodeURIComponent(up)}`)).toContain(
      '"value"',
    );
  });
  await elected.stop();
  const stoppedMs = Date.now();
  await untilPasses('the series continues without a gap', async () => {
    const times = (await stored(project, up)).flatMap(({ timestamps }) => timestamps);
    expect(times.at(-1)).toBeGreaterThan(stoppedMs + 30_000);
    expect(Math.max(...times.map((time, index) => time - (times[index - 1] ?? time)))).toBeLessThan(
      3 * SCRAPE_INTERVAL_MS,
    );
  });
  const { options } = await prepareTandem(project, dedup);
  expect(await outputOf([TANDEM, 'ha', 'list'], options)).toMatch(/example +b /);
  await untilPasses('the roll-up is stored', async () => {
    expect(await stored(project, 'job:up:sum')).not.toEqual([]);
  });
}

/** Posts the same alert as each replica would. */
async function expectOneAlert(project: ComposeProject, first: string, second: string): Promise<void> {
  for (const [replica, name] of Object.entries({ a: first, b: second })) {
    const url = `${project.url(name)}/api/v2/alerts`;
    expect(await get(`${project.url('prometheus-b')}/api/v1/alertmanagers`)).toContain(url);
    const body = JSON.stringify([
      { labels: { alertname: 'Example', prometheus_replica: replica }, annotations: { replica } },
    ]);
    await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  }
  await untilPasses('the alerts are merged', async () => {
    const alerts: unknown = JSON.parse(await get(`${project.url(first)}/api/v2/alerts?filter=alertname=Example`));
    expect(alerts).toMatchObject([{ annotations: { replica: 'b' } }]);
  });
}

describeWith('the Compose services, run as processes', () => {
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).toReversed()) await cleanUp();
  });

  test(
    'the small stack fails over, rolls up and merges alerts',
    async () => {
      const project = await load('small');
      await startTandem(project, 'tandem');
      await expectFailover(project, 'tandem', 1);
      await expectOneAlert(project, 'tandem', 'tandem');
    },
    STACK_TIMEOUT_MS,
  );

  test(
    'the full stack fails over, rolls up and merges alerts',
    async () => {
      const project = await load('full');
      await startBroker(project);
      await start(
        project,
        'redis',
        'redis-server',
        '--bind',
        '127.0.0.1',
        '--port',
        String(project.port('redis')),
        '--save',
        '',
      );
      const topics = await prepareTandem(project, 'topics');
      await outputOf([TANDEM, ...topics.args], topics.options);
      const services = ['ingest', 'dedup', 'rollup', 'forward', 'console', 'alerts-1', 'alerts-2'];
      await Promise.all(services.map((name) => startTandem(project, name)));
      await expectFailover(project, 'dedup', services.length);
      await expectOneAlert(project, 'alerts-1', 'alerts-2');
    },
    STACK_TIMEOUT_MS,
  );

  test('the proxy uses both backends, and fails no request when one stops', async () => {
    const project = await load('full');
    const backends = ['grafana-1', 'grafana-2'].map((name) =>
      createServer((_, response) => response.setHeader('connection', 'close').end(name)).listen(
        project.port(name),
        '127.0.0.1',
      ),
    );
    cleanUps.push(...backends.map((server) => () => server.close()));
    await Promise.all(backends.map((server) => once(server, 'listening')));
    const { root } = await project.prepare('proxy');
    const config = await readFile(join(root, 'usr/local/etc/haproxy/haproxy.cfg'), 'utf8');
    const file = join(root, 'loopback.cfg');
    await writeFile(file, config.replace('bind :3000', `bind 127.0.0.1:${project.port('proxy')}`));
    await start(project, 'proxy', 'haproxy', '-f', file);
    const answers = async () => [await get(project.url('proxy')), await get(project.url('proxy'))].toSorted();
    expect(await answers()).toEqual(['grafana-1', 'grafana-2']);
    backends[0]?.close();
    expect(await answers()).toEqual(['grafana-2', 'grafana-2']);
  });
});
