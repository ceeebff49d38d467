import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect } from '@jest/globals';
import { topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import {
  acquireRedis,
  launchTandem,
  type TandemPeer,
  TcpBalancer,
  uniquePrefix,
  until,
  untilPasses,
  Webhook,
} from '@tandem/testing';

import { ruleAlerts } from '../../e2e/upgrade/held-work.ts';
import { alertmanagerConfig, Site, untilFlushed } from '../../e2e/upgrade/site.ts';
import { distinct, type Sample } from '../../harness/data/samples.ts';
import { neighbours } from '../../harness/judge/promise.ts';
import { SCRAPE_INTERVAL_MS, Scraper } from '../../harness/load/scraper.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { clusterStatus, metric, untilElected } from '../../harness/stage/tandem-api.ts';
import { documentedFile } from '../recipes/documented-file.ts';

const PARTITIONS = 2;
/** Forward tests a store that fails with a single sample, which it sends again. Two topics have two partitions each. */
const MAX_WITNESSES = 4;
const WAIT = { intervalMs: 250, timeoutMs: 240_000 };
/** The result counts all scrapes so far, so it shows any that the rule's window has lost or doubled. */
const RULES = `
groups:
  - name: move
    interval: 1s
    rules:
      - { record: 'all:scrapes', expr: 'sum(count_over_time(up[30m]))', labels: { cluster: recorded } }
      - { alert: Firing, expr: 'up == 1', for: 2s }
      - { alert: Pending, expr: 'up == 1', for: 1h }
`;

/** Follows the manual's steps under load, while the store is down. */
export async function expectToMove(brokers: readonly string[]): Promise<void> {
  const site = new Site();
  await move(site, brokers).finally(() => site.stop());
}

async function move(site: Site, brokers: readonly string[]): Promise<void> {
  const store = site.own(await new Recorder().start());
  const webhook = site.own(await Webhook.start());
  const embedded = {
    stream: { partitions: PARTITIONS },
    dedup: { watermark_delay: '10s', watermark_patience: '10m', failover_timeout: '5m', handover: false },
    rollup: { rule_files: ['rules.yml'], alerting: { enabled: true, resend_delay: '10m' } },
    forward: { targets: [{ name: 'store', url: store.writeUrl }] },
    alerts: { config_file: 'alertmanager.yml' },
  };
  const prefix = uniquePrefix('moved');
  const kafka = { brokers, replication_factor: 3, topic_prefix: prefix, request_timeout: '1m' };
  const onKafka = JSON.stringify({
    ...embedded,
    stream: { ...embedded.stream, driver: 'kafka', kafka },
    lease: { driver: 'redis', redis: { url: site.own(await acquireRedis()).url, key_prefix: prefix } },
  });
  const files = { 'kafka.yaml': onKafka, 'rules.yml': RULES, 'alertmanager.yml': alertmanagerConfig(webhook) };
  for (const [name, text] of Object.entries(files)) await writeFile(join(site.dir, name), text);
  await createAgedLog(site.dir);
  const ports: number[] = [];
  const launch = async (command: string, name: string, config: string): Promise<TandemPeer> => {
    const peer = site.own(await launchTandem({ command, name, config, dir: site.dir }));
    ports.push(Number(new URL(peer.url).port));
    return peer;
  };
  const stored = (cluster: string): (readonly Sample[])[] =>
    [...store.samples(cluster)].flatMap(([series, samples]) => (series.includes('ALERTS') ? [] : [distinct(samples)]));
  const resultAfter = (atMs: number): Promise<unknown> =>
    until(() => stored('recorded')[0]?.some(({ timestampMs }) => timestampMs > atMs), { ...WAIT, what: 'a result' });

  const before = await launch('up', 'tandem', JSON.stringify(embedded));
  const url = `http://127.0.0.1:${site.own(await TcpBalancer.start({ ports })).port}`;
  for (const [replica, phaseMs] of [
    ['b', 400],
    ['a', 0],
  ] as const) {
    const scraper = new Scraper({ cluster: 'prod', replica, targets: ['node'], url, phaseMs });
    site.own({ stop: () => scraper.abandon() });
    scraper.start();
    await untilElected(before.url, 'prod', 'b');
  }
  await site.raiseAlerts(before.url);
  await webhook.waitForDeliveries('Firing', 1, WAIT.timeoutMs);
  await untilFlushed(before.url);
  await resultAfter(0);
  const alerts = await ruleAlerts(before.url);
  expect(alerts).toMatchObject({ Firing: { state: 'firing' }, Pending: { state: 'pending' } });
  store.isDown = true;
  await until(async () => (await metric(before.url, 'tandem_forward_lag_records')) > 5, { ...WAIT, what: 'a backlog' });

  const steps = documentedFile('run/kafka.md', 'the move').matchAll(/^tandem (.+)$/gmu);
  const [restore = '', start] = Array.from(steps, ([, command]) => command);
  await expect(site.run(restore)).rejects.toThrow(/process \d+ is using it; stop Tandem first/u);
  expect(await before.stop()).toMatchObject({ code: 0 });
  expect(await site.run(restore)).toContain('Start Tandem on Kafka');
  expect(start).toBe('up --config.file=kafka.yaml');
  const after = await launch('up', 'kafka', onKafka);
  const movedMs = Date.now();
  await untilFlushed(after.url);
  store.isDown = false;
  await resultAfter(movedMs);

  expect(store.disorder.length).toBeLessThanOrEqual(MAX_WITNESSES);
  const scrapes = stored('prod');
  expect(scrapes).toHaveLength(2);
  for (const samples of scrapes) {
    // If the standby's backlog comes first, it supplies some scrapes, at its own phase.
    const steps = neighbours(samples).map(([a, b]) => (b.timestampMs - a.timestampMs) / SCRAPE_INTERVAL_MS);
    expect(steps.filter((step) => step < 0.5 || step > 1.5)).toEqual([]);
    expect(samples.at(-1)?.timestampMs).toBeGreaterThan(movedMs);
  }
  const [results = []] = stored('recorded');
  const [first = { timestampMs: 0, value: 0 }] = results;
  const lastMs = results.at(-1)?.timestampMs ?? 0;
  const storedUps = (): readonly Sample[] =>
    [...store.samples('prod')].find(([series]) => series.includes('"up"'))?.[1] ?? [];
  await until(() => storedUps().some(({ timestampMs }) => timestampMs > lastMs), { ...WAIT, what: 'the last scrape' });
  const ups = distinct(storedUps()).filter(({ timestampMs }) => timestampMs > first.timestampMs);
  const ticksMs = results.map((_, at) => first.timestampMs + at * 1000);
  expect(results).toEqual(
    ticksMs.map((tickMs) => ({
      timestampMs: tickMs,
      value: first.value + ups.filter(({ timestampMs }) => timestampMs <= tickMs).length,
    })),
  );
  expect(await clusterStatus(after.url, 'prod')).toMatchObject({ epoch: 1, elected: { replica: 'b' } });
  await untilPasses('the alerts of the rules', async () => {
    expect(await ruleAlerts(after.url)).toEqual(alerts);
  });
  await site.resolveAlert(after.url);
  await webhook.waitForDeliveries('Notified', 2, WAIT.timeoutMs);
  const pages = webhook.deliveries.map(({ status, alerts: [alert] }) => `${alert?.labels['alertname']} ${status}`);
  expect(pages.toSorted()).toEqual(['Firing firing', 'Notified firing', 'Notified resolved']);
}

/** Leaves an empty log in `data` whose offsets are far from 0, as they are once retention has removed records. */
async function createAgedLog(dir: string): Promise<void> {
  const log = await openEmbeddedLog({ path: join(dir, 'young') });
  const topics = topicSettings({ prefix: 'tandem.', partitions: PARTITIONS });
  await log.createTopics(topics);
  for (const [at, { name: topic }] of topics.entries()) {
    const record = { topic, key: Buffer.from('gone'), value: Buffer.from('gone') };
    await log.append(
      Array.from({ length: 1000 + 100 * at }, (_, n) => ({ ...record, partition: Number(n % 3 === 0) })),
    );
  }
  await log.backup(join(dir, 'data', 'log'), { without: () => true });
  await log.close();
}
