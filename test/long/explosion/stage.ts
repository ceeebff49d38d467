import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { acquireKafka, acquireRedis, freePort, httpOk, laneEngine, tempDir, until } from '@tandem/testing';

import { docker } from '../../e2e/deploy/docker.ts';
import { RESULTS } from '../../harness/report/report.ts';
import { kafkaBackend } from '../../harness/stage/backend.ts';
import { withCompactEncoding } from '../../harness/stage/compact-encoding.ts';
import { writeRules } from '../fleet/rules.ts';
import type { Keep } from '../fleet/stage.ts';
import type { Destination } from './destination.ts';
import { type ExplosionPlan, INTERVAL_MS } from './plan.ts';

export const PARTITIONS = 8;
/** These are the chart's defaults. */
const LIMITS = ['--memory=2g', '--memory-swap=2g', '--env=NODE_OPTIONS=--max-old-space-size=1280'];
const COMMANDS = { embedded: ['up'], kafka: ['ingest', 'dedup', 'rollup', 'forward', 'alerts'] };

export interface TandemContainer {
  readonly name: string;
  readonly url: string;
}

/** Starts Tandem's containers. The first one takes the samples. */
export async function launchContainers(
  plan: ExplosionPlan,
  destination: Destination,
  keep: Keep,
): Promise<TandemContainer[]> {
  await laneEngine.acquire();
  mkdirSync(RESULTS, { recursive: true });
  const folder = tempDir('explosion');
  keep({ stop: () => folder.remove() });
  chmodSync(folder.path, 0o755);
  writeFiles(folder.path, plan, destination, plan.log === 'kafka' ? await launchKafka(keep) : '');

  const containers = [];
  for (const name of COMMANDS[plan.log]) {
    const address = `127.0.0.1:${await freePort()}`;
    const place = ['--network=host', `--volume=${folder.path}:${folder.path}:ro`, `--workdir=${folder.path}`];
    const life = ['--detach', `--name=${name}`, '--restart=always', '--no-healthcheck'];
    await docker('run', ...life, ...place, ...LIMITS, 'tandem', name, `--web.listen-address=${address}`);
    keep({ stop: () => docker('rm', '--force', '--volumes', name) });
    keep({ stop: async () => writeFileSync(join(RESULTS, `explosion-${name}.log`), await docker('logs', name)) });
    containers.push({ name, url: `http://${address}` });
  }
  for (const { name, url } of containers) await until(() => httpOk(`${url}/-/ready`), { what: `${name} to be ready` });
  return containers;
}

/** Returns the sections `stream` and `lease`. */
async function launchKafka(keep: Keep): Promise<string> {
  const kafka = keep(await acquireKafka());
  const redis = await acquireRedis();
  keep({ stop: () => redis.close() });
  const backend = await kafkaBackend(kafka, { redis, partitions: PARTITIONS, kafka: 'replication_factor: 1' });
  keep({ stop: () => backend.remove() });
  return backend.config;
}

function writeFiles(dir: string, plan: ExplosionPlan, destination: Destination, logSections: string): void {
  const files = JSON.stringify([...writeRules(dir, plan.rules).perCluster, 'probe.yml']);
  const texts = {
    'probe.yml': 'groups: [{ name: probe, rules: [{ alert: ProbeFailed, expr: probe_failed == 1 }] }]',
    'alertmanager.yml': `
route: { receiver: pager, group_by: ['...'], group_wait: 0s }
receivers: [{ name: pager, webhook_configs: [{ url: '${destination.url}/pages', send_resolved: false }] }]
`,
    'tandem.yaml': withCompactEncoding(`${logSections}
alerts: { config_file: alertmanager.yml }
rollup:
  rule_files: ${files}
  per_cluster: { files: ${files} }
  evaluation_interval: ${INTERVAL_MS}ms
  alerting: { enabled: true }
forward:
  targets:
    - name: store
      url: ${destination.writeUrl}
      tenant_header: X-Scope-OrgID
      aggregate: [{ match: [http_requests_total], without: [pod, instance] }]
`),
  };
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(dir, name), text, { mode: 0o644 });
}
