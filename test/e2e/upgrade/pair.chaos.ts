// A real Prometheus pair keeps sending while an operator follows docs/run/upgrading.md.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import {
  acquireKafka,
  acquireRedis,
  kafka,
  launchNodeExporter,
  nodeExporter,
  prometheus,
  type PrometheusPeer,
  redis,
  type TandemPeer,
  TcpBalancer,
  testCases,
  uniquePrefix,
  until,
  Webhook,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { completeUntil, type Sample, scrapeTimes, within } from '../../harness/data/samples.ts';
import { seamFaults, SPACING_MS } from '../../harness/judge/compare.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { FAST_QUEUE, launchReplica } from '../../harness/stage/prometheus.ts';
import { scrapedSamples } from '../../harness/stage/query.ts';
import { clusterStatus, untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { NEWEST_COMMIT, oldBuild } from './old-build.ts';
import { rollupsIn } from './scrapes.ts';
import { Site, type SiteOptions, untilFlushed } from './site.ts';

const CLUSTER = 'prod';
const WAIT = { intervalMs: 250, timeoutMs: 240_000 };
/** The result counts all scrapes so far, so it shows any that the rule's window has lost or doubled. */
const COUNTING_GROUP = `
  - name: counting
    interval: 1s
    rules: [{ record: 'all:scrapes', expr: 'sum(count_over_time(up[30m]))', labels: { cluster: counted } }]
`;

const released = oldBuild(NEWEST_COMMIT);
const describeWith = await requires(released, prometheus, nodeExporter, kafka, redis);

/** Starts `a` first, so that it is elected. */
async function launchPair(site: Site, url: string, tandem: TandemPeer): Promise<readonly PrometheusPeer[]> {
  const exporter = site.own(await launchNodeExporter());
  const launch = (replica: string): Promise<PrometheusPeer> =>
    launchReplica({
      packaged: true,
      externalLabels: { cluster: CLUSTER, __replica__: replica },
      jobs: { node: exporter.port },
      remoteWrite: [{ url: `${url}/api/v1/write`, queue_config: { ...FAST_QUEUE, max_backoff: '1s' } }],
    });
  const elected = site.own(await launch('a'));
  await untilElected(tandem.url, CLUSTER, 'a');
  const standby = site.own(await launch('b'));
  await untilSeen(tandem.url, CLUSTER, 'b');
  return [elected, standby];
}

async function untilCounted(store: Recorder, timeMs: number): Promise<void> {
  const isCounted = (): boolean => rollupsIn(store, 'counted').some(({ timestampMs }) => timestampMs > timeMs);
  await until(isCounted, { ...WAIT, what: 'a result of the rule' });
}

/** Expects a result for every second, which counts the scrapes that the store has up to then. */
async function expectEveryResult(store: Recorder): Promise<void> {
  const results = rollupsIn(store, 'counted');
  const firstMs = results[0]?.timestampMs ?? 0;
  const lastMs = firstMs + results.length * 1000;
  await until(() => store.newestScrapeMs(CLUSTER) > lastMs, { ...WAIT, what: 'the scrapes of the last result' });
  const scrapesMs = scrapeTimes(store.samples(CLUSTER));
  const resultAt = (timestampMs: number): Sample => ({
    timestampMs,
    value: scrapesMs.filter((scrapeMs) => scrapeMs <= timestampMs).length,
  });
  expect(results).toEqual(results.map((_, index) => resultAt(firstMs + index * 1000)));
}

async function expectUpgrade(site: Site, servers: SiteOptions['servers']): Promise<void> {
  const store = site.own(await new Recorder().start());
  const webhook = site.own(await Webhook.start());
  await site.configure({
    commit: NEWEST_COMMIT,
    servers,
    prefix: uniquePrefix('pair'),
    groups: COUNTING_GROUP,
    targets: { store: store.writeUrl },
    webhook,
  });
  await site.run('topics create', released.script);
  const ports: number[] = [];
  const launch = async (script?: string): Promise<TandemPeer> => {
    const tandem = await site.launch('up', script);
    ports.push(Number(new URL(tandem.url).port));
    return tandem;
  };
  const before = await launch(released.script);
  const balancer = site.own(await TcpBalancer.start({ ports }));
  const replicas = await launchPair(site, `http://127.0.0.1:${balancer.port}`, before);
  const pairedMs = Date.now();
  await site.raiseAlerts(before.url);
  await untilFlushed(before.url);
  await untilCounted(store, 0);

  await expect(site.run('migrate')).rejects.toThrow('cannot migrate the log: it is in use');
  const history = await site.run(`ha history ${CLUSTER} --json`, released.script);
  expect(await before.stop()).toMatchObject({ code: 0 });
  await site.run(servers ? 'log backup backup --state-only' : 'log backup backup');
  await site.run('migrate');
  const after = await launch();
  const upgradedMs = Date.now();
  await untilCounted(store, upgradedMs);

  await until(() => completeUntil(store.samples(CLUSTER)) > upgradedMs, { ...WAIT, what: 'the backlog of the pair' });
  const span = { fromMs: pairedMs, toMs: upgradedMs };
  const scraped = await Promise.all(replicas.map(async ({ url }) => within(await scrapedSamples(url), span)));
  const stored = within(store.samples(CLUSTER), span);
  expect(seamFaults(stored, { spacingMs: SPACING_MS, replicas: scraped })).toEqual([]);
  // The standby's backlog may come first, so the seams alone would let some scrapes of both replicas pass.
  const [ofElected = new Map<string, Sample[]>()] = scraped;
  expect(Math.abs(scrapeTimes(stored).length - scrapeTimes(ofElected).length)).toBeLessThanOrEqual(1);
  expect(store.disorder).toEqual([]);
  await expectEveryResult(store);
  expect(await clusterStatus(after.url, CLUSTER)).toMatchObject({ epoch: 1, elected: { replica: 'a' } });
  await untilFlushed(after.url);
  expect(webhook.deliveries).toMatchObject([{ status: 'firing', alerts: [{ labels: { alertname: 'Notified' } }] }]);

  await after.stop();
  if (servers === undefined) await rm(join(site.dir, 'data/log'), { recursive: true });
  await site.run(servers ? 'log restore backup --replace --drop-undelivered' : 'log restore backup');
  expect(await site.run(`ha history ${CLUSTER} --json`, released.script)).toBe(history);
  await launch(released.script);
  const restoredMs = Date.now();
  await until(() => store.newestScrapeMs(CLUSTER) > restoredMs, { ...WAIT, what: 'a scrape after the way back' });
}

describeWith(`a pair that sends through the upgrade from ${NEWEST_COMMIT}`, () => {
  test.concurrent.each(testCases(1, ['the embedded log', 'Kafka']))(
    'has no gap and no double on %s, nobody is notified again, and the backup leads back',
    async (log) => {
      const site = new Site();
      try {
        const onKafka = async (): Promise<SiteOptions['servers']> => ({
          brokers: site.own(await acquireKafka()).brokers,
          redisUrl: site.own(await acquireRedis()).url,
        });
        await expectUpgrade(site, log === 'Kafka' ? await onKafka() : undefined);
      } finally {
        await site.stop();
      }
    },
    900_000,
  );
});
