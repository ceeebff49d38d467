import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { compress, encode, type SeriesInput } from '@tandem/remote-write';
import { delay, launchTandem, runTandem, until, Webhook } from '@tandem/testing';

import { post } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { Site } from '../upgrade/site.ts';

type Labels = Readonly<Record<string, string>>;

/** The clusters that die, with the names of their replicas. The watching pair has `a` and `b`. */
const DYING: Readonly<Record<string, readonly string[]>> = {
  'same-names': ['a', 'b'],
  'other-names': ['x', 'y'],
  agent: ['a'],
  spread: ['a', 'b'],
  'without-up': ['a', 'b'],
};
const DEAD = Object.keys(DYING).toSorted();
/** This cluster stays alive, but loses its `up` and all series but one. */
const SHRINKING = 'shrinking';
/** Only an exporter's own label has this name. */
const CACHE = 'cache-7';
const WAIT = { timeoutMs: 180_000, intervalMs: 500 };

/** The alert soon ends if it is evaluated without its cluster. */
const RULES = `
groups:
  - name: disks
    interval: 1s
    rules: [{ alert: DiskFull, expr: 'last_over_time(disk_full[20s])' }]
`;

function configOf(store: Recorder): string {
  return JSON.stringify({
    stream: { partitions: 2, spread: [{ cluster: 'spread', shards: 2 }] },
    dedup: { update_timeout: '3s', update_timeout_jitter: '0s', failover_timeout: '10s' },
    rollup: { rule_files: ['rules.yml'], alerting: { enabled: true, silent_cluster: { after: '15s' } } },
    forward: { targets: [{ name: 'store', url: store.writeUrl }] },
    alerts: { config_file: 'alertmanager.yml' },
  });
}

function routesTo({ url }: Webhook): string {
  return `
route: { receiver: team, group_by: [alertname, cluster], group_wait: 0s, group_interval: 1s }
receivers: [{ name: team, webhook_configs: [{ url: "${url}" }] }]
`;
}

function nodeOf(cluster: string, names: readonly string[]): readonly Labels[] {
  return names.map((__name__) => ({ __name__, job: 'node', instance: cluster }));
}

/** An exporter that says more about each cluster than the cluster does itself. */
function inventory(clusters: readonly string[]): readonly Labels[] {
  const target = { job: 'inventory', instance: 'inventory:9000' };
  const items = clusters.flatMap((cluster) =>
    Array.from({ length: 30 }, (_, item) => ({ __name__: 'inventory_item', cluster, item: String(item), ...target })),
  );
  return [...items, { __name__: 'up', ...target }];
}

describe('a pair that scrapes series with the names of other clusters', () => {
  const site = new Site();
  const store = new Recorder();
  let webhook: Webhook;
  let url: string;
  let hasDied = false;
  let isStopped = false;
  let scraping: Promise<void> | undefined;

  /** As in Prometheus, a series keeps a `cluster` label of its own. */
  async function send(cluster: string, replica: string, all: readonly Labels[]): Promise<void> {
    const samples = [{ timestampMs: Date.now(), value: 1 }];
    const series = all.map((own): SeriesInput => {
      const labels = Object.entries({ cluster, __replica__: replica, ...own }).map(([name, value]) => ({
        name,
        value,
      }));
      return { labels: labels.toSorted((a, b) => (a.name < b.name ? -1 : 1)), samples };
    });
    expect(await post(url, compress(encode('v1', series)), {})).toMatchObject({ status: 204 });
  }

  async function scrapeAll(): Promise<void> {
    for (const [cluster, replicas] of hasDied ? [] : Object.entries(DYING)) {
      const names = cluster === 'without-up' ? ['disk_full'] : ['disk_full', 'up'];
      for (const replica of replicas) await send(cluster, replica, nodeOf(cluster, names));
    }
    for (const replica of ['a', 'b']) {
      await send(SHRINKING, replica, nodeOf(SHRINKING, hasDied ? ['load'] : ['load', 'memory', 'up']));
      // A large scrape fills whole requests, in which nothing shows who has sent them.
      for (const cluster of [CACHE, 'agent']) await send('watcher', replica, inventory([cluster]).slice(10, -1));
      const rest = inventory([...DEAD, SHRINKING, CACHE]).filter(
        ({ cluster = '', item }) => ![CACHE, 'agent'].includes(cluster) || Number(item) < 10,
      );
      await send('watcher', replica, rest);
    }
  }

  async function keepScraping(): Promise<void> {
    for (;;) {
      await scrapeAll();
      await delay(1000);
      if (isStopped) return;
    }
  }

  function paged(name: string, status: string): readonly string[] {
    const alerts = webhook.about(name).flatMap((delivery) => (delivery.status === status ? delivery.alerts : []));
    return [...new Set(alerts.map(({ labels }) => labels['cluster'] ?? ''))].toSorted();
  }

  async function listed(): Promise<readonly string[]> {
    return (JSON.parse(await site.run('ha list --json')) as { cluster: string }[]).map(({ cluster }) => cluster);
  }

  async function untilStored(cluster: string): Promise<void> {
    const sinceMs = Date.now();
    const isCurrent = (): boolean => {
      const items = [...store.samples(cluster)].filter(([series]) => series.includes('inventory_item'));
      return items.length === 30 && items.every(([, samples]) => (samples.at(-1)?.timestampMs ?? 0) > sinceMs);
    };
    await until(isCurrent, { ...WAIT, what: `the exporter's series about ${cluster}` });
  }

  beforeAll(async () => {
    site.own(await store.start());
    webhook = site.own(await Webhook.start());
    const config = configOf(store);
    const files = { 'tandem.yaml': config, 'rules.yml': RULES, 'alertmanager.yml': routesTo(webhook) };
    for (const [name, text] of Object.entries(files)) await writeFile(join(site.dir, name), text);
    ({ url } = site.own(await launchTandem({ command: 'up', config, dir: site.dir })));
    scraping = keepScraping();
    await until(() => paged('DiskFull', 'firing').length === DEAD.length, { ...WAIT, what: 'the alerts' });
    hasDied = true;
  });
  afterAll(async () => {
    isStopped = true;
    await runAllSteps([() => scraping, () => site.stop()]);
  });

  test('does not keep them alive: each dead one is paged as silent, and its alert goes on firing', async () => {
    const isDecided = (): boolean =>
      paged('TandemClusterSilent', 'firing').length >= DEAD.length || paged('DiskFull', 'resolved').length > 0;
    await until(isDecided, { ...WAIT, what: 'the pages' });
    expect(paged('DiskFull', 'resolved')).toEqual([]);
    expect(paged('TandemClusterSilent', 'firing')).toEqual(DEAD);
  });

  test('doctor fails, and counts the dead clusters', async () => {
    const { exit, output } = await runTandem(['doctor', '--json'], { cwd: site.dir });
    const { checks } = JSON.parse(output) as { checks: { findings?: { problem: string }[] }[] };
    const problems = checks.flatMap(({ findings = [] }) => findings).map(({ problem }) => problem);
    expect(problems).toContain(`${DEAD.length} clusters have gone silent.`);
    expect(exit.code).toBe(1);
  });

  test('a name that only an exporter uses is not listed as a cluster', async () => {
    expect(await listed()).toEqual([...DEAD, SHRINKING, 'watcher'].toSorted());
  });

  test.each([...DEAD, CACHE])('its series about %s still reach the store', async (cluster) => {
    await untilStored(cluster);
    expect(store.labels).not.toContain('__replica__');
  });

  test.each(['same-names', 'other-names', 'spread'])('%s can be retired, and stays away', async (cluster) => {
    const retire = async (): Promise<boolean> =>
      (await runTandem(['ha', 'retire', cluster], { cwd: site.dir })).exit.code === 0;
    await until(retire, { ...WAIT, intervalMs: 3000, what: 'the cluster to be retired' });
    await until(() => paged('TandemClusterSilent', 'resolved').includes(cluster), { ...WAIT, what: 'the resolution' });
    await untilStored(cluster);
    expect(await listed()).not.toContain(cluster);
    expect(await (await fetch(`${url}/metrics`)).text()).not.toMatch(
      new RegExp(`^tandem_(?:ha_tracker|dedup_replica)_.*cluster="${cluster}"`, 'm'),
    );
  });

  test('the others are still paged, their alerts still fire, and no series has gone back in time', () => {
    expect(paged('TandemClusterSilent', 'firing')).toEqual(DEAD);
    expect(paged('TandemClusterSilent', 'resolved')).toEqual(['other-names', 'same-names', 'spread']);
    expect(paged('DiskFull', 'resolved').filter((cluster) => ['agent', 'without-up'].includes(cluster))).toEqual([]);
    expect(store.disorder).toEqual([]);
  });
});
