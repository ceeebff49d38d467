import { appendFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import {
  launchAlerts,
  launchPrometheus,
  launchTandem,
  type RedisServer,
  runTandem,
  startRedisServer,
  type TandemPeer,
} from '@tandem/testing';

import { SteadySender } from '../../../harness/load/steady-sender.ts';
import { bodyOf, post } from '../../../harness/load/write-request.ts';
import { LoopbackServer, readBody } from '../../../harness/servers/loopback-server.ts';
import { ADMIN, ADMIN_USERS, AS_ADMIN } from '../../../harness/stage/admin-user.ts';
import { type Backend, redisConfig } from '../../../harness/stage/backend.ts';
import { FAST_DISCOVERY } from '../../../harness/stage/prometheus.ts';
import { PrometheusApi } from './prometheus-api.ts';

export const RULES_FILE = fileURLToPath(new URL('../../../../deploy/prometheus/tandem.rules.yml', import.meta.url));

/** Every process is scraped once with each set of target labels. The second collides with Tandem's `cluster`. */
export const TARGET_LABELS = [{ namespace: '' }, { namespace: 'prod', cluster: 'k8s' }];

const TOKEN = 'monitored-sender-token';
const AUTHORIZED = { authorization: `Bearer ${TOKEN}` };

/** Once `faulty` series arrive, the second rule fills /federate, the third exceeds its limit and the last fires. */
const ROLLUP_RULES = `
groups:
  - { name: steady, rules: [{ record: 'steady:count', expr: count(steady) }] }
  - { name: wide, rules: [{ record: 'faulty:wide', expr: faulty }] }
  - { name: limited, limit: 1, rules: [{ record: 'faulty:limited', expr: faulty }] }
  - name: paging
    rules:
      - { alert: Faulty, expr: 'faulty{cluster="lonely"}', annotations: { summary: '{{ $labels.cluster }} is faulty.' } }
`;

/** Stands in for stores and webhooks. It accepts everything, except for the statuses queued for a path. */
class Receiver extends LoopbackServer {
  readonly statuses = new Map<string | undefined, number[]>();
  readonly notifications: unknown[] = [];

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await readBody(request);
    if (request.url === '/webhook') this.notifications.push(JSON.parse(body.toString()));
    response.writeHead(this.statuses.get(request.url)?.shift() ?? 204).end();
  }
}

interface Process extends Pick<TandemPeer, 'url' | 'process'> {
  readonly command: string;
}

/** Registers a clean-up step. */
type Defer = (step: () => unknown) => void;

export interface Installation {
  readonly dir: string;
  readonly api: PrometheusApi;
  readonly processes: readonly Process[];
  readonly receiver: Receiver;
  readonly redis: RedisServer;
  readonly urlOf: (service: string) => string;
  readonly send: (cluster: string, replica: string) => SteadySender;
}

/** Starts a process for each command, and a Prometheus that watches with our rules. */
export async function launchInstallation(
  backend: Backend,
  commands: readonly string[],
  defer: Defer,
): Promise<Installation> {
  const receiver = await new Receiver().start();
  defer(() => receiver.stop());
  const redis = await startRedisServer({ name: 'redis-monitored' });
  defer(() => redis.close());
  const config = backend.config + redisConfig({ url: `redis://127.0.0.1:${redis.port}` });
  const processes = await launchProcesses({ ...backend, config }, commands, receiver.url, defer);
  const urlOf = (service: string): string =>
    processes.find(({ command }) => [service, 'up'].includes(command))?.url ?? '';
  const send = (cluster: string, replica: string): SteadySender => {
    const sender = new SteadySender({ url: urlOf('ingest'), cluster, replica, intervalMs: 500, headers: AUTHORIZED });
    defer(() => sender.abandon());
    return sender.start();
  };
  const api = await watch(processes, defer);
  return { dir: backend.dir, api, processes, receiver, redis, urlOf, send };
}

async function launchProcesses(backend: Backend, commands: readonly string[], receiverUrl: string, defer: Defer) {
  const { dir } = backend;
  const routes = `
route: { receiver: team, group_wait: 0s, group_by: [alertname] }
receivers: [{ name: team, webhook_configs: [{ url: '${receiverUrl}/webhook' }] }]
`;
  const config = `${backend.config}
web: { enable_lifecycle: true, config_file: web.yml, steering_users: [${ADMIN}], open_metrics: true }
ingest: { max_future: 10m, credentials: [{ bearer_token_file: token, any_tenant: true }] }
dedup:
  update_timeout: 1s
  update_timeout_jitter: 0s
  failover_timeout: 1m
  handover: false
  watermark_delay: 10s
  overrides: [{ cluster: eu, failover_timeout: 4s }, { tenant: small, max_clusters: 1 }]
rollup:
  rule_files: [rules.yml]
  tenants: [{ tenant: team, rule_files: [team.yml] }]
  evaluation_interval: 2s
  federate: { match: [faulty, 'faulty:wide'], max_series: 2 }
  alerting: { enabled: true, silent_cluster: { after: 0s } }
forward:
  targets: [{ name: store, url: '${receiverUrl}/store', aggregate: [{ match: [requests_total], without: [pod] }] }]
alerts: { config_file: alerts-0.yml }
`;
  const rules = { 'rules.yml': ROLLUP_RULES, 'team.yml': 'groups: []\n' };
  const users = JSON.stringify({ basic_auth_users: ADMIN_USERS });
  const files = { 'tandem.yaml': config, 'web.yml': users, ...rules, 'alerts-0.yml': routes, token: TOKEN };
  for (const [name, text] of Object.entries(files)) await writeFile(join(dir, name), text);
  // A tenant's rules need a topic of their own.
  const { exit, output } = await runTandem(['topics', 'create', '--config.file=tandem.yaml'], { cwd: dir });
  if (exit.code !== 0) throw new Error(output);
  const processes: Process[] = [];
  for (const command of commands) {
    const name = `${command}-${processes.filter((each) => each.command === command).length}`;
    const { url, process } =
      command === 'alerts'
        ? await launchAlerts({ name, dir, config: routes, flags: ['--tandem.config-file=tandem.yaml'] })
        : await launchTandem({ name, dir, config, command });
    defer(() => process.kill());
    processes.push({ command, url, process });
  }
  return processes;
}

async function watch(processes: readonly Process[], defer: Defer): Promise<PrometheusApi> {
  const targets = processes.flatMap(({ command, url }) =>
    TARGET_LABELS.map((labels) => ({ targets: [new URL(url).host], labels: { ...labels, job: command } })),
  );
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '1s', external_labels: { cluster: 'monitoring' } },
    rule_files: [RULES_FILE],
    scrape_configs: [{ job_name: 'any', static_configs: targets }],
  };
  const peer = await launchPrometheus({ config: JSON.stringify(config), flags: FAST_DISCOVERY });
  defer(() => peer.stop());
  return new PrometheusApi(peer.url);
}

export async function postAlert({ urlOf }: Installation, alertname: string): Promise<void> {
  const response = await fetch(`${urlOf('alerts')}/api/v2/alerts`, {
    method: 'POST',
    headers: { ...AUTHORIZED, 'content-type': 'application/json' },
    body: JSON.stringify([{ labels: { alertname }, endsAt: new Date(Date.now() + 3_600_000) }]),
  });
  if (!response.ok) throw new Error(`cannot post an alert: ${await response.text()}`);
}

/** Makes the mistakes of badly configured senders, once each. */
export async function sendBadly({ urlOf }: Installation): Promise<void> {
  const url = urlOf('ingest');
  const request = { metric: 'faulty', cluster: 'lonely', replica: 'a', timestampsMs: [Date.now()] };
  const mistakes = [
    {},
    { cluster: 'unnamed', replica: '' },
    { cluster: '' },
    { timestampsMs: [Date.now() + 3_600_000] },
  ];
  await Promise.all([
    post(url, bodyOf(request)),
    post(url, Buffer.from('not snappy'), AUTHORIZED),
    ...mistakes.map((mistake) => post(url, bodyOf({ ...request, ...mistake }), AUTHORIZED)),
    ...['eu', 'us'].map((cluster) =>
      post(url, bodyOf({ ...request, metric: 'crowded', cluster }), { ...AUTHORIZED, 'x-scope-orgid': 'small' }),
    ),
  ]);
}

export async function reloadBrokenFiles({ dir, processes }: Installation): Promise<void> {
  for (const name of ['rules.yml', 'team.yml', 'alerts-0.yml']) await appendFile(join(dir, name), 'broken: [');
  for (const { url } of processes) await (await fetch(`${url}/-/reload`, { method: 'POST', headers: AS_ADMIN })).text();
}
