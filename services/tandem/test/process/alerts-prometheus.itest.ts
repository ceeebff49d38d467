import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { DedupStatus } from '@tandem/dedup';
import {
  acquireKafka,
  amtool34,
  kafka,
  type Kafka,
  launchPrometheus,
  launchTandem,
  prometheus,
  type PrometheusPeer,
  runTandem,
  type TandemPeer,
  tempDir,
  uniquePrefix,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { quickConfig, untilFlushed } from '../commands/alerts/alerts-stage.ts';
import { runAmtool } from '../commands/alerts/amtool.ts';
import { WebhookSink } from '../commands/alerts/webhook-sink.ts';

const describeWithPrometheus = await requires(prometheus, amtool34);
const describeWithKafka = await requires(prometheus, amtool34, kafka);

/** Configures a replica that sends samples and alerts to the same address. */
function replica(name: string, host: string, rules: string): string {
  return `
global: { evaluation_interval: 1s, scrape_interval: 1s, external_labels: { cluster: shop, __replica__: ${name} } }
rule_files: [${rules}]
remote_write: [{ url: 'http://${host}/api/v1/write' }]
alerting:
  alertmanagers: [{ static_configs: [{ targets: ['${host}'] }] }]
scrape_configs: [{ job_name: tandem, static_configs: [{ targets: ['${host}'] }] }]
`;
}

/**
 * The alert waits for Alertmanager discovery. If it fired earlier, it would only be resent a minute later. It ignores
 * the value of `up`, so that a slow scrape does not resolve it.
 */
const RULES = 'groups: [{ name: x, rules: [{ alert: Scraped, expr: up, for: 8s, labels: { severity: page } }] }]\n';

interface Stage {
  /** Prepares the log and returns its configuration section. */
  readonly stream: (dir: string) => Promise<string>;
  readonly stop: () => Promise<void>;
}

function pairAtOneAddress({ stream, stop }: Stage): void {
  const folder = tempDir('alerts-up-pair');
  const pair: PrometheusPeer[] = [];
  let sink: WebhookSink;
  let tandem: TandemPeer;

  beforeAll(async () => {
    sink = await WebhookSink.start();
    writeFileSync(path.join(folder.path, 'alertmanager.yml'), quickConfig(sink.url));
    const alerts = 'alerts: { config_file: alertmanager.yml }\n';
    const config = `${await stream(folder.path)}${alerts}`;
    tandem = await launchTandem({ command: 'up', dir: folder.path, config });
    const rules = path.join(folder.path, 'rules.yml');
    writeFileSync(rules, RULES);
    const { host } = new URL(tandem.url);
    for (const name of ['a', 'b']) pair.push(await launchPrometheus({ config: replica(name, host, rules) }));
  });
  afterAll(async () => {
    for (const one of pair) await one.stop();
    await tandem.stop();
    await sink.stop();
    await stop();
    await folder.remove();
  });

  test('gets one elected replica and one notification', async () => {
    await until(() => sink.count('Scraped') > 0, { what: 'the notification' });
    const posts = async (): Promise<number> => {
      const text = await (await fetch(`${tandem.url}/metrics`)).text();
      return Number(/^alertmanager_alerts_received_total\{status="firing".*\} (\d+)$/mu.exec(text)?.[1]);
    };
    await until(async () => (await posts()) > 1, { what: 'the alert of the other replica' });
    await untilFlushed([tandem]);
    expect(sink.count('Scraped')).toBe(1);
    expect(sink.deliveries[0]?.alerts.map(({ labels }) => labels)).toEqual([
      { alertname: 'Scraped', cluster: 'shop', instance: new URL(tandem.url).host, job: 'tandem', severity: 'page' },
    ]);
    const { clusters } = (await (await fetch(`${tandem.url}/api/v1/ha/clusters`)).json()) as DedupStatus;
    expect(clusters).toEqual([expect.objectContaining({ cluster: 'shop', elected: expect.anything() })]);
  });

  test('is silenced with amtool', async () => {
    const ask = (...args: readonly string[]): Promise<string> => runAmtool(tandem.url, ...args);
    expect(await ask('alert', 'query', 'severity=page')).toMatch(/Scraped/u);
    await ask('silence', 'add', 'alertname=Scraped', '--comment=x', '--author=y');
    await until(async () => !(await ask('alert', 'query')).includes('Scraped'), { what: 'the silence' });
    expect(await ask('cluster', 'show')).toContain('ready');
  });
}

describeWithPrometheus('a real Prometheus pair that sends only to tandem up', () => {
  pairAtOneAddress({ stream: () => Promise.resolve(''), stop: () => Promise.resolve() });
});

describeWithKafka('a real Prometheus pair that sends only to tandem up, on Kafka', () => {
  let broker: Kafka | undefined;
  pairAtOneAddress({
    stream: async (dir) => {
      broker = await acquireKafka();
      const prefix = uniquePrefix('alerts-up');
      const config = `stream: { driver: kafka, partitions: 2, kafka: { brokers: ['${broker.brokers.join("', '")}'], topic_prefix: ${prefix} } }\n`;
      const file = path.join(dir, 'topics.yaml');
      writeFileSync(file, config);
      const { exit, output } = await runTandem(['topics', 'create', '--empty', `--config.file=${file}`]);
      if (exit.code !== 0) throw new Error(`cannot create the topics: ${output}`);
      return config;
    },
    stop: async () => broker?.stop(),
  });
});
