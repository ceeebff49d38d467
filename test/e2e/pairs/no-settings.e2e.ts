// Real senders write to one store directly, and to a second through a Tandem that knows only the store's URL. The first
// store is the oracle for the second.
import type { IncomingMessage, ServerResponse } from 'node:http';

import { afterAll, expect, test } from '@jest/globals';
import {
  launchPrometheus,
  launchTandem,
  launchVictoriaMetrics,
  launchVmagent,
  type Peer,
  prometheus3,
  until,
  untilPasses,
  victoriaMetrics,
  vmagent150,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { LoopbackServer, serveMetrics } from '../../harness/servers/loopback-server.ts';
import { queryMatrix } from '../../harness/stage/query.ts';

const MINUTE_MS = 60_000;
const SCRAPES = 3;
const RELAYED_PAIRS = 120;
const WRITE_PATH = '/api/v1/write';

interface Store extends Peer {
  /** Makes all that was written visible to queries. */
  readonly flush?: () => Promise<void>;
}

/** Its series are unusual in ways that Prometheus accepts. */
class Exporter extends LoopbackServer {
  readonly #cache: string;
  #scrapes = 0;

  /** @param cache begins the values of its own label `cluster` */
  constructor(cache: string) {
    super();
    this.#cache = cache;
  }

  protected handle(_request: IncomingMessage, response: ServerResponse): undefined {
    const count = ++this.#scrapes;
    const manyLabels = Array.from({ length: 150 }, (_, index) => `label_${index}="x"`);
    const lines = [
      '# TYPE wait_seconds histogram',
      `wait_seconds_bucket{le="1"} ${count}`,
      `wait_seconds_bucket{le="+Inf"} ${2 * count}`,
      `wait_seconds_sum ${3 * count}`,
      `wait_seconds_count ${2 * count}`,
      `queries_total{text="${'x'.repeat(6000)}"} ${count}`,
      `pod_labels{${manyLabels.join(',')}} 1`,
      ...Array.from({ length: 120 }, (_, index) => `cache_up{cluster="${this.#cache}-${index}"} 1`),
    ];
    serveMetrics(response, `${lines.join('\n')}\n`);
  }
}

const running: { stop(): Promise<unknown> }[] = [];

async function kept<T extends (typeof running)[number]>(starting: Promise<T>): Promise<T> {
  const started = await starting;
  running.push(started);
  return started;
}

afterAll(async () => {
  for (const started of running.toReversed()) await started.stop();
});

interface Scraper {
  readonly job: string;
  readonly target: Exporter;
  readonly labels: Readonly<Record<string, string>>;
  readonly urls: readonly string[];
  readonly isVersion2?: boolean;
}

function launchScraper({ job, target, labels, urls, isVersion2 = false }: Scraper): Promise<Peer> {
  const config = {
    global: { scrape_interval: '3s', external_labels: labels, convert_classic_histograms_to_nhcb: isVersion2 },
    scrape_configs: [{ job_name: job, static_configs: [{ targets: [`127.0.0.1:${target.port}`] }] }],
    remote_write: urls.map((url) => ({
      url: url + WRITE_PATH,
      queue_config: { batch_send_deadline: '200ms' },
      ...(isVersion2 && { protobuf_message: 'io.prometheus.write.v2.Request', send_native_histograms: true }),
    })),
  };
  return kept(launchPrometheus({ name: job, agent: true, config: JSON.stringify(config) }));
}

/** Returns the samples up to a time by their series, without the replica labels that the direct store has. */
async function contentsOf(store: Store, untilMs: number, selector = '{job=~".+"}'): Promise<Map<string, unknown>> {
  await store.flush?.();
  const found = await queryMatrix(store.url, `${selector}[6h]`, untilMs);
  return new Map(
    found.map(({ metric, ...samples }) => {
      const { __replica__: _plain, prometheus_replica: _ofOperator, ...labels } = metric;
      return [JSON.stringify(Object.entries(labels).toSorted(([a], [b]) => a.localeCompare(b))), samples];
    }),
  );
}

async function untilScraped(store: Store, job: string, afterMs: number): Promise<void> {
  const hasScrapes = async (): Promise<boolean> => {
    await store.flush?.();
    const [series] = await queryMatrix(store.url, `up{job="${job}"}[1h]`, Date.now() + MINUTE_MS);
    return (series?.values ?? []).filter(([seconds]) => seconds * 1000 > afterMs).length >= SCRAPES;
  };
  await until(hasScrapes, { what: `scrapes of ${job} in ${store.process.name}`, intervalMs: 500 });
}

/** Pushes readings through a vmagent, and waits until the direct store has the series `marker`. */
async function push(relay: Peer, direct: Store, marker: string, lines: readonly string[]): Promise<void> {
  const answer = await fetch(`${relay.url}/api/v1/import/prometheus`, { method: 'POST', body: lines.join('\n') });
  expect(answer.status).toBe(204);
  await until(async () => (await contentsOf(direct, Date.now(), marker)).size > 0, { what: marker, intervalMs: 500 });
}

const STORES = [
  {
    name: 'Prometheus',
    takesVersion2: true,
    launch: (): Promise<Store> =>
      launchPrometheus({
        config: 'storage: { tsdb: { out_of_order_time_window: 6h } }',
        flags: ['--web.enable-remote-write-receiver'],
      }),
  },
  { name: 'VictoriaMetrics', takesVersion2: false, launch: (): Promise<Store> => launchVictoriaMetrics() },
];

const describeWith = await requires(prometheus3, victoriaMetrics, vmagent150);

describeWith('with nothing but the URL of a store', () => {
  test.concurrent.each(STORES)('$name has the same series and samples as without Tandem', async (kind) => {
    const [direct, through] = await Promise.all([kept(kind.launch()), kept(kind.launch())]);
    const config = `forward: { targets: [{ url: "${through.url}${WRITE_PATH}" }] }`;
    const tandem = await kept(launchTandem({ command: 'up', config }));
    const target = await kept(new Exporter('cache').start());
    // Under a name that eu and us share, the replica that is elected for us need not be the one that writes directly.
    const inEurope = await kept(new Exporter('eu-cache').start());
    const urls = [direct.url, tandem.url];
    const ofOperator = (cluster: string, replica: number): Scraper['labels'] => ({
      cluster,
      prometheus: 'monitoring/k8s',
      prometheus_replica: `prometheus-k8s-${replica}`,
    });
    const scrapers: readonly Scraper[] = [
      { job: 'single', target, urls, labels: {} },
      { job: 'pair', target, urls, labels: { cluster: 'prod', __replica__: 'a' }, isVersion2: kind.takesVersion2 },
      { job: 'us', target, urls, labels: ofOperator('us', 0) },
      // The first replica of this Kubernetes cluster is down, while the one of the same name in us is elected.
      { job: 'eu', target: inEurope, urls, labels: ofOperator('eu', 1) },
    ];
    await Promise.all(scrapers.map(launchScraper));
    await untilScraped(through, 'us', 0);
    await launchScraper({ job: 'us', target, urls: [tandem.url], labels: ofOperator('us', 1) });

    const relay = await kept(launchVmagent({ remoteWriteUrls: urls.map((url) => url + WRITE_PATH) }));
    const nowMs = Date.now();
    const reading = (meter: string, minutesAgo: number): string =>
      `meter_kwh{job="meters",meter="${meter}",cluster="site",__replica__="a"} ${1000 - minutesAgo} ${nowMs - minutesAgo * MINUTE_MS}`;
    const pairs = Array.from({ length: RELAYED_PAIRS }, (_, index) => `shop-${index}`);
    const ups = pairs.map((cluster) => `up{job="shops",cluster="${cluster}",__replica__="a"} 1 ${nowMs}`);
    await push(relay, direct, 'meter_kwh', [...ups, reading('late', 0)]);
    const late = [150, 90, 15].map((minutesAgo) => reading('late', minutesAgo));
    await push(relay, direct, 'meter_kwh{meter="last"}', [...late, reading('last', 0)]);

    const pushedMs = Date.now();
    for (const { job } of scrapers) await untilScraped(direct, job, pushedMs);
    const untilMs = pushedMs + 3000;
    const expected = await contentsOf(direct, untilMs);
    expect(expected.size).toBeGreaterThan(RELAYED_PAIRS * (scrapers.length + 1));
    expect(JSON.stringify([...expected.values()]).includes('"histograms"')).toBe(kind.takesVersion2);
    await untilPasses('the same samples in both stores', async () => {
      expect(await contentsOf(through, untilMs)).toEqual(expected);
    });
  });
});
