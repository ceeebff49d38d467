// Two Prometheus agents, Tandem and a webhook, and nothing else. Tandem is `tandem up` on the embedded log, and separate
// services on Kafka.
import { writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import { afterEach, expect, test } from '@jest/globals';
import {
  kafka,
  launchAlerts,
  launchPrometheus,
  launchTandem,
  prometheus3,
  redis,
  type TandemPeer,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { LoopbackServer, readBody, serveMetrics } from '../../harness/servers/loopback-server.ts';
import { type Backend, EMBEDDED, KafkaAndRedis } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { FAST_DISCOVERY, FAST_QUEUE } from '../../harness/stage/prometheus.ts';
import { dedupStatus } from '../../harness/stage/tandem-api.ts';

/** Evaluations can wait for half a minute when the target’s series end, and the alert must be pending after that. */
const FOR_MS = 45_000;
const RULES = [
  { alert: 'TargetDown', expr: 'last_over_time(up[20s]) == 0', for: `${FOR_MS}ms` },
  { alert: 'NoSamples', expr: 'absent_over_time(up[20s])' },
  { alert: 'Watchdog', expr: 'vector(1)' },
];

type Peer = Pick<TandemPeer, 'url' | 'process'>;

class Target extends LoopbackServer {
  isUp = true;

  protected handle(_: IncomingMessage, response: ServerResponse): undefined {
    if (this.isUp) serveMetrics(response, 'requests_total 1\n');
    else response.writeHead(500).end();
  }
}

interface Page {
  readonly status: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly startsAt: string;
}

class Pager extends LoopbackServer {
  readonly pages: Page[] = [];

  of(name: string): readonly Page[] {
    return this.pages.filter(({ labels }) => labels['alertname'] === name);
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.pages.push(...(JSON.parse((await readBody(request)).toString()) as { alerts: Page[] }).alerts);
    response.writeHead(200).end();
  }
}

const cleanups: (() => unknown)[] = [];
afterEach(() => runAllSteps(cleanups.splice(0).toReversed()));

function owned<Server extends { stop(): unknown }>(server: Server): Server {
  cleanups.push(() => server.stop());
  return server;
}

async function launchSite(backend: Backend, commands: readonly string[], pager: Pager): Promise<Peer[]> {
  const { dir } = backend;
  writeFileSync(join(dir, 'rules.yml'), JSON.stringify({ groups: [{ name: 'g', interval: '1s', rules: RULES }] }));
  const route = { receiver: 'pager', group_by: ['alertname'], group_wait: '0s', group_interval: '1s' };
  const receivers = [{ name: 'pager', webhook_configs: [{ url: pager.url }] }];
  const routing = JSON.stringify({ route, receivers });
  writeFileSync(join(dir, 'alertmanager.yml'), routing);
  const config = `${backend.config}
dedup:
  failover_timeout: 5s
  update_timeout: 1s
  update_timeout_jitter: 0s
  watermark_delay: 10s
  watermark_patience: 20s
rollup: { rule_files: [rules.yml], alerting: { enabled: true, silent_cluster: { after: 30s } } }
alerts: { config_file: alertmanager.yml }
`;
  writeFileSync(join(dir, 'tandem.yaml'), config);
  const peers: Peer[] = [];
  for (const [index, command] of commands.entries()) {
    if (command === 'alerts') {
      const alerts = await launchAlerts({ dir, config: routing, flags: ['--tandem.config-file=tandem.yaml'] });
      peers.push(alerts);
      owned(alerts.process);
    } else peers.push(owned(await launchTandem({ command, name: `${command}-${index}`, config, dir })));
  }
  return peers;
}

interface Alert extends Pick<Page, 'labels'> {
  readonly state: string;
  readonly activeAt: string;
}

async function alertsAt({ url }: Peer): Promise<readonly Alert[]> {
  const { data } = (await (await fetch(`${url}/api/v1/alerts`)).json()) as { data?: { alerts: [] } };
  return data?.alerts ?? [];
}

async function pagesOnce(backend: Backend, commands: readonly string[]): Promise<void> {
  cleanups.push(() => backend.remove());
  const target = owned(await new Target().start());
  const pager = owned(await new Pager().start());
  const site = await launchSite(backend, commands, pager);
  const running = (service: string): Peer[] => site.filter((_, at) => [service, 'up'].includes(commands[at] ?? ''));
  const [ingest, dedup, rollup] = ['ingest', 'dedup', 'rollup'].flatMap((service) => running(service).slice(0, 1));
  if (!ingest || !dedup || !rollup) throw new Error('a service is missing');
  const detail = (): string => `${JSON.stringify(pager.pages)}\n${rollup.process.output.tail()}`;
  const wait = { timeoutMs: 90_000, detail };
  const agent = async (replica: string): ReturnType<typeof launchPrometheus> => {
    const config = JSON.stringify({
      global: { scrape_interval: '1s', external_labels: { cluster: 'eu', __replica__: replica } },
      scrape_configs: [{ job_name: 'shop', static_configs: [{ targets: [`127.0.0.1:${target.port}`] }] }],
      remote_write: [{ url: `${ingest.url}/api/v1/write`, queue_config: { ...FAST_QUEUE, max_backoff: '1s' } }],
    });
    return owned(await launchPrometheus({ name: `agent-${replica}`, agent: true, config, flags: FAST_DISCOVERY }));
  };
  const replicas = async (): Promise<number> => (await dedupStatus(dedup.url)).clusters[0]?.replicas.length ?? 0;
  const elected = await agent('a');
  await until(async () => (await replicas()) === 1, { what: 'the election', ...wait });
  const standby = await agent('b');
  await until(async () => (await replicas()) === 2, { what: 'the standby', ...wait });

  target.isUp = false;
  const pending = async (): Promise<string | undefined> =>
    (await alertsAt(rollup)).find(({ state }) => state === 'pending')?.activeAt;
  await until(async () => (await pending()) !== undefined, { what: 'the pending alert', ...wait });
  const activeAtMs = Date.parse((await pending()) ?? '');
  await Promise.all([elected, ...site].map(({ process }) => process.kill()));
  expect(pager.of('TargetDown')).toEqual([]);
  // The first evaluations may have come before the first sample.
  pager.pages.length = 0;
  await Promise.all(site.map(({ process }) => process.start()));

  await until(() => pager.of('TargetDown').length > 0, { what: 'the page', ...wait });
  const labels = { alertname: 'TargetDown', cluster: 'eu', job: 'shop', instance: `127.0.0.1:${target.port}` };
  expect(pager.of('TargetDown')).toMatchObject([{ status: 'firing', labels }]);
  expect(Date.parse(pager.of('TargetDown')[0]?.startsAt ?? '')).toBe(activeAtMs + FOR_MS);
  for (const instance of running('rollup')) {
    const isFiring = (alert: Alert): boolean => alert.state === 'firing' && alert.labels['alertname'] === 'TargetDown';
    await until(async () => (await alertsAt(instance)).some(isFiring), { what: 'the API' });
  }
  expect(pager.of('TandemClusterSilent')).toEqual([]);

  await standby.process.kill();
  const isPaged = (name: string): boolean => pager.of(name).at(-1)?.status === 'firing';
  await until(() => isPaged('TandemClusterSilent'), { what: 'the page for silence', ...wait });
  const held = async (): Promise<string> =>
    (await Promise.all(running('rollup').map(async ({ url }) => (await fetch(`${url}/metrics`)).text()))).join('\n');
  await until(async () => /^tandem_rollup_alerts_held 1$/mu.test(await held()), { what: 'the hold', ...wait });
  expect(pager.of('TandemClusterSilent')).toMatchObject([{ labels: { cluster: 'eu', severity: 'critical' } }]);
  expect(pager.of('TargetDown')).toHaveLength(1);
  expect(isPaged('NoSamples')).toBe(false);
  expect(pager.of('Watchdog').filter(({ status }) => status !== 'firing')).toEqual([]);
  const watchdog = (await alertsAt(rollup)).find((alert) => alert.labels['alertname'] === 'Watchdog');
  expect(watchdog?.state).toBe('firing');
  expect(Date.parse(watchdog?.activeAt ?? '')).toBeLessThanOrEqual(activeAtMs);
}

const describeWith = await requires(prometheus3, kafka, redis);
const TIMEOUT_MS = 280_000;

describeWith(
  'a target that is down is paged once, at its evaluation, through kills, and so is the end of both agents',
  () => {
    test.each<[string, () => Promise<Backend>, readonly string[]]>([
      ['with tandem up on the embedded log', () => EMBEDDED.open(), ['up']],
      [
        'with separate services on Kafka',
        async () => owned(await KafkaAndRedis.shared()).open(),
        ['alerts', 'ingest', 'dedup', 'rollup', 'rollup'],
      ],
    ])(
      '%s',
      async (_, open, commands) => {
        await expect(pagesOnce(await open(), commands)).resolves.toBeUndefined();
      },
      TIMEOUT_MS,
    );
  },
);
