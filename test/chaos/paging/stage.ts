import { mkdir, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import {
  acquireKafka,
  acquireRedis,
  createTopics,
  freePorts,
  KafkaProxy,
  launchAlertmanager,
  launchAlerts,
  launchPrometheus,
  tempDir,
  uniquePrefix,
  Webhook,
} from '@tandem/testing';

import { LoopbackServer, serveMetrics } from '../../harness/servers/loopback-server.ts';
import { TcpProxy } from '../../harness/servers/tcp-proxy.ts';
import { runAllSteps, settleAll, withCleanup } from '../../harness/stage/cleanup.ts';
import { NAMES, type PagingInstance, routesFor, Side } from './side.ts';

const RESEND_MS = 4000;
/** Prometheus makes an alert valid for four of its resend delays. */
export const LIFETIME_MS = 4 * RESEND_MS;

/** A failed scrape must not end an alert. */
const RULES = `groups:
  - name: paging
    rules:
      - { alert: Storm, expr: 'last_over_time(wanted{name=~"storm.*"}[1m]) == 1' }
      - { alert: Single, expr: 'last_over_time(wanted{name!~"storm.*"}[1m]) == 1' }
`;

/** The target whose series make the alerts fire. */
class Causes extends LoopbackServer {
  readonly isFiring = new Map<string, boolean>();

  protected handle(_request: IncomingMessage, response: ServerResponse): undefined {
    const lines = Array.from(this.isFiring, ([name, isFiring]) => `wanted{name="${name}"} ${Number(isFiring)}\n`);
    serveMetrics(response, lines.join(''));
  }
}

export interface PagingStage {
  readonly causes: Causes;
  readonly kafka: KafkaProxy;
  readonly redis: TcpProxy;
  readonly tandem: Side;
  readonly alertmanager: Side;
}

/** Registers something to stop at the end, and returns it. */
type Keep = <Part extends { stop(): unknown }>(part: Part) => Part;

/** Runs a Prometheus pair that posts to two Tandems on Kafka and to two Alertmanagers. */
export function withPagingStage<Result>(play: (stage: PagingStage) => Promise<Result>): Promise<Result> {
  const folder = tempDir('paging');
  const stops: (() => unknown)[] = [() => folder.remove()];
  const keep: Keep = (part) => {
    stops.unshift(() => part.stop());
    return part;
  };
  const run = async (): Promise<Result> => {
    const kafka = keep(await KafkaProxy.start(keep(await acquireKafka())));
    const leases = await acquireRedis();
    keep({ stop: () => leases.close() });
    const redis = keep(await new TcpProxy().start(Number(new URL(leases.url).port)));
    const causes = keep(await new Causes().start());
    const [tandem, alertmanager] = await settleAll([
      startTandems(folder.path, { kafka, redis }, keep),
      startAlertmanagers(keep),
    ]);
    await startPair(folder.path, causes, [...tandem.instances, ...alertmanager.instances], keep);
    return play({ causes, kafka, redis, tandem, alertmanager });
  };
  return withCleanup(run, () => runAllSteps(stops));
}

async function startTandems(
  folder: string,
  { kafka, redis }: Pick<PagingStage, 'kafka' | 'redis'>,
  keep: Keep,
): Promise<Side> {
  const config = JSON.stringify({
    stream: { driver: 'kafka', partitions: 1, kafka: { brokers: kafka.brokers, topic_prefix: uniquePrefix('paging') } },
    lease: { driver: 'redis', redis: { url: redis.url.replace('http', 'redis') } },
  });
  const file = join(folder, 'tandem.yaml');
  await writeFile(file, config);
  await createTopics(config);
  const pager = keep(await Webhook.start());
  const starting = NAMES.map(async (name) => {
    const dir = join(folder, name);
    await mkdir(dir);
    const flags = [`--tandem.config-file=${file}`];
    // This names the script of another build, to see that build judged.
    const script = process.env['PAGING_TANDEM'];
    const { process: launched, url } = await launchAlerts({ name, dir, config: routesFor(name, pager), flags, script });
    return { process: keep(launched), url };
  });
  return new Side(await settleAll(starting), pager);
}

/** They get Tandem's shorter peer timeout, which makes them a stricter oracle. */
async function startAlertmanagers(keep: Keep): Promise<Side> {
  const pager = keep(await Webhook.start());
  const peers = (await freePorts(NAMES.length)).map((port) => `127.0.0.1:${port}`);
  const instances: PagingInstance[] = [];
  for (const [index, name] of NAMES.entries()) {
    const cluster = { address: peers[index] ?? '', peers };
    const flags = [`--cluster.peer-name=${name}`, '--cluster.peer-timeout=5s'];
    instances.push(keep(await launchAlertmanager({ version: '0.35', config: routesFor(name, pager), cluster, flags })));
  }
  return new Side(instances, pager);
}

async function startPair(
  folder: string,
  causes: Causes,
  instances: readonly PagingInstance[],
  keep: Keep,
): Promise<void> {
  const rules = join(folder, 'rules.yml');
  await writeFile(rules, RULES);
  for (const replica of NAMES) {
    const config = JSON.stringify({
      global: { scrape_interval: '3s', evaluation_interval: '1s', external_labels: { replica } },
      rule_files: [rules],
      scrape_configs: [{ job_name: 'causes', static_configs: [{ targets: [new URL(causes.url).host] }] }],
      alerting: {
        alert_relabel_configs: [{ regex: 'replica', action: 'labeldrop' }],
        alertmanagers: [{ static_configs: [{ targets: instances.map(({ url }) => new URL(url).host) }] }],
      },
    });
    keep(await launchPrometheus({ config, flags: [`--rules.alert.resend-delay=${RESEND_MS}ms`] }));
  }
}
