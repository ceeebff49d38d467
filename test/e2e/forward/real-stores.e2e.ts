// One Prometheus writes each scrape to real stores, both directly and through Tandem, so the copies must be identical.
// `cluster` names the protocol that Tandem received, or is "direct". `route` tells targets with one store apart.
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Protocol, REQUEST_HEADERS } from '@tandem/remote-write';
import {
  launchPrometheus,
  launchTandem,
  launchVictoriaMetrics,
  type Peer,
  prometheus3,
  type TandemPeer,
  until,
  untilPasses,
  victoriaMetrics,
  type VictoriaMetricsPeer,
  vmagent150,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { runAllSteps, settleAll } from '../../harness/stage/cleanup.ts';
import { getJson } from '../../harness/stage/query.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { describedCounter } from './described-counter.ts';
import { Exporter } from './exporter.ts';
import { type Copy, query, readPrometheus, readVictoria, valuesOf } from './read-back.ts';
import { RELABEL_RULES } from './relabel-rules.ts';

const MESSAGES = { v1: 'prometheus.WriteRequest', v2: 'io.prometheus.write.v2.Request' };
const PROTOCOLS = ['v1', 'v2'] as const;
const PATHS = PROTOCOLS.flatMap((from) => PROTOCOLS.map((to) => [from, to] as const));
const NATIVE = 'prometheus_http_request_duration_seconds';
const DROPPED = 'tandem_forward_dropped_samples_total';
const ROLLUPS = `
dedup: { watermark_delay: 10s }
rollup: { rule_files: ["${join(import.meta.dirname, 'rollups.yml')}"], evaluation_interval: 1s }
`;

const setLabel = (name: string, value: string): string => `{ target_label: ${name}, replacement: ${value} }`;

/** Returns an entry that is valid both in Prometheus' `remote_write` and in `forward.targets`. */
function target(
  name: string,
  { url }: { readonly url: string },
  protocol: Protocol,
  { rules = [] as readonly string[], floatsOnly = false, compression = '' } = {},
): string {
  return `{ name: ${name}, url: "${url}/api/v1/write", protobuf_message: ${MESSAGES[protocol]},
    ${compression && `compression: ${compression},`}
    send_exemplars: ${String(!floatsOnly)}, send_native_histograms: ${String(!floatsOnly)},
    metadata_config: { send_interval: 1h }, queue_config: { batch_send_deadline: 200ms, min_shards: 2 },
    write_relabel_configs: [${rules.join(', ')}] }`;
}

function scrapeConfigs(exporter: Exporter, prometheus: Peer): string {
  return `
scrape_configs:
  - job_name: exporter
    convert_classic_histograms_to_nhcb: true
    static_configs: [{ targets: ['127.0.0.1:${exporter.port}'] }]
  - job_name: prometheus
    scrape_native_histograms: true
    static_configs: [{ targets: ['127.0.0.1:${prometheus.port}'] }]
    metric_relabel_configs: [{ action: keep, source_labels: [__name__, handler], regex: '${NATIVE};/metrics' }]
`;
}

/** Prometheus drops custom buckets in 1.0, where Tandem sends classic series. */
const isClassic = (key: string): boolean => /"wait_seconds_(?:bucket|sum|count)"/u.test(key);

function othersIn(series: Copy['samples']): Copy['samples'] {
  return Object.fromEntries(Object.entries(series).filter(([key]) => !isClassic(key)));
}

function withoutClassic({ samples, exemplars, live }: Copy): Copy {
  return { samples: othersIn(samples), exemplars, live: live.filter((key) => !isClassic(key)) };
}

const describeWith = await requires(prometheus3, victoriaMetrics, vmagent150);

describeWith('real stores get the same through Tandem as directly from Prometheus', () => {
  const stops: (() => unknown)[] = [];
  let stores: Record<Protocol, Peer>;
  let victoria: VictoriaMetricsPeer;
  let tandem: TandemPeer;
  let endMs: number;

  async function started<T extends { stop(): unknown }>(starting: Promise<T>): Promise<T> {
    const server = await starting;
    stops.unshift(() => server.stop());
    return server;
  }

  /** The store accepts one protocol, and shows start timestamps as zeros and metadata as labels. */
  function launchStore(protocol: Protocol): Promise<Peer> {
    const flags = [
      '--web.enable-remote-write-receiver',
      `--web.remote-write-receiver.accepted-protobuf-messages=${MESSAGES[protocol]}`,
      '--enable-feature=exemplar-storage,created-timestamp-zero-ingestion,type-and-unit-labels',
    ];
    return started(launchPrometheus({ name: `store-${protocol}`, config: '', flags }));
  }

  function launchUp(name: string, targets: readonly string[], more = ''): Promise<TandemPeer> {
    const config = `stream: { partitions: 2 }\nforward: { targets: [${targets.join(', ')}] }\n${more}`;
    return started(launchTandem({ command: 'up', name, config }));
  }

  beforeAll(async () => {
    const exporter = await started(new Exporter().start());
    const [v1, v2, third] = await settleAll([launchStore('v1'), launchStore('v2'), started(launchVictoriaMetrics())]);
    stores = { v1, v2 };
    victoria = third;
    const shared = [
      ...PROTOCOLS.flatMap((to) => [
        target(`plain-${to}`, stores[to], to),
        target(`relabeled-${to}`, stores[to], to, { rules: [...RELABEL_RULES, setLabel('route', 'relabeled')] }),
      ]),
      target('floats', v1, 'v1', { rules: [setLabel('route', 'floats')], floatsOnly: true }),
      target('victoria', victoria, 'v1'),
    ];
    const second = await launchUp('second', [target('store', v2, 'v2', { rules: [setLabel('route', 'chain')] })]);
    tandem = await launchUp(
      'first',
      [
        ...shared,
        target('tandem', second, 'v2', { compression: 'compact' }),
        target('fallback', v1, 'v2', { rules: [setLabel('route', 'fallback')], compression: 'zstd' }),
        target('victoria-fallback', victoria, 'v2', { rules: [setLabel('route', 'fallback')], compression: 'zstd' }),
      ],
      ROLLUPS,
    );
    const toTandem = PROTOCOLS.map((from) =>
      target(from, tandem, from, { rules: [setLabel('cluster', from), setLabel('__replica__', 'a')] }),
    );
    const config = `
global: { scrape_interval: 1s, external_labels: { cluster: direct } }
remote_write: [${[...shared, ...toTandem].join(', ')}]`;
    const flags = ['--enable-feature=exemplar-storage,st-storage', '--scrape.discovery-reload-interval=100ms'];
    const sender = await started(launchPrometheus({ name: 'sender', config, flags }));
    // A queue skips samples from before its start, so scraping begins once all of them run.
    await sender.reload(config + scrapeConfigs(exporter, sender));
    const untilScraped = (what: string): Promise<unknown> =>
      until(async () => (await query(sender.url, what)).length > 0, { what });
    await untilScraped(`count_over_time(short_lived[1h]) > 2 and on () count_over_time(${NATIVE}[1h]) > 2`);
    exporter.hasEnded = true;
    await untilScraped('absent(short_lived) and on () edge');
    endMs = Date.now();
  });
  afterAll(() => runAllSteps(stops));

  const read = (store: Protocol, cluster: string, route = ''): Promise<Copy> =>
    readPrometheus(stores[store].url, `{cluster="${cluster}",route="${route}"}`, endMs);

  /** A path carries what 2.0 can only if both of its legs use 2.0. */
  async function expectSameAsDirect(from: Protocol, to: Protocol, route: string, directRoute = route): Promise<Copy> {
    const copy = withoutClassic(await read(to, from, route));
    // Prometheus sends exemplars in series without samples, which its own 2.0 receiver refuses.
    const { exemplars } = await read('v1', 'direct', directRoute);
    expect(copy).toEqual({ ...(await read(from === 'v2' ? to : 'v1', 'direct', directRoute)), exemplars });
    expect(valuesOf(copy.samples, 'short_lived').length).toBeGreaterThan(2);
    expect(copy.live.join()).not.toContain('short_lived');
    return copy;
  }

  const eventually = (check: () => Promise<unknown>): Promise<unknown> =>
    untilPasses('a complete copy', async () => {
      await check();
    });

  test.each(PATHS)('samples, native histograms, exemplars and stale markers, from %s to %s', async (from, to) => {
    await eventually(async () => {
      const { samples, exemplars } = await expectSameAsDirect(from, to, '');
      expect(valuesOf(samples, NATIVE).at(-1)).toHaveProperty('buckets');
      expect(valuesOf(exemplars, 'sent_bytes_total').length).toBeGreaterThan(2);
    });
  });

  test('2.0 also carries custom buckets and start timestamps', async () => {
    await eventually(async () => {
      const { samples } = await expectSameAsDirect('v2', 'v2', '');
      expect(valuesOf(samples, 'wait_seconds').at(-1)).toHaveProperty('buckets.0.2', '0.25');
      expect(valuesOf(samples, 'sent_bytes_total')[0]).toBe('0');
    });
  });

  test('1.0 has custom buckets as classic series', async () => {
    await eventually(async () => {
      const quantile = async (store: Protocol, name: string): Promise<unknown[]> => {
        const found = await query(stores[store].url, `histogram_quantile(0.2, ${name}{cluster="v2",route=""})`, endMs);
        return found.map((series) => ('value' in series ? series.value : undefined));
      };
      const native = await quantile('v2', 'wait_seconds');
      expect(native).toHaveLength(1);
      expect(await quantile('v1', 'wait_seconds_bucket')).toEqual(native);
    });
  });

  test.each(PATHS)('the same write_relabel_configs give the same series, from %s to %s', async (from, to) => {
    await eventually(async () => {
      const { live } = await expectSameAsDirect(from, to, 'relabeled');
      expect(live.filter((series) => series.includes('renamed:pod'))).toHaveLength(4);
    });
  });

  test.each(PROTOCOLS)('exemplars and native histograms can be left out of %s', async (from) => {
    await eventually(async () => {
      const { samples, exemplars } = await expectSameAsDirect(from, 'v1', 'floats');
      expect([valuesOf(samples, NATIVE), exemplars]).toEqual([[], {}]);
    });
  });

  test.each(PROTOCOLS)('a second Tandem passes on everything from %s', async (from) => {
    await eventually(() => expectSameAsDirect(from, 'v2', 'chain', ''));
  });

  test.each(PROTOCOLS)('a Prometheus that refuses 2.0 gets everything from %s as 1.0', async (from) => {
    await eventually(() => expectSameAsDirect(from, 'v1', 'fallback', ''));
  });

  test.each(PROTOCOLS)('VictoriaMetrics has each sample from %s once, even if it is offered 2.0', async (from) => {
    await eventually(async () => {
      await victoria.flush();
      const direct = await readVictoria(victoria.url, '{cluster="direct"}', endMs);
      expect(valuesOf(direct, 'short_lived').at(-1)).toBeNull();
      for (const route of ['', 'fallback']) {
        const copy = await readVictoria(victoria.url, `{cluster="${from}",route="${route}"}`, endMs);
        expect(othersIn(copy)).toEqual(direct);
      }
    });
  });

  test('VictoriaMetrics and Tandem read their compressions, and Prometheus gets snappy instead', async () => {
    const warnings = tandem.process.output.text.split('\n').filter((line) => line.includes('this compression'));
    expect(new Set(warnings.map((line) => /target=(\S+)/u.exec(line)?.[1]))).toEqual(new Set(['fallback']));
    const bytes = (name: string): Promise<number> => metric(tandem.url, 'tandem_forward_bytes_total', { target: name });
    expect(await bytes('victoria-fallback')).toBeLessThan(await bytes('fallback'));
  });

  // The next test's cluster falls silent, which holds back roll-ups.
  test('roll-ups are the same in 2.0 as in 1.0', async () => {
    await eventually(async () => {
      const [v1, v2] = await Promise.all(
        PROTOCOLS.map((to) => readPrometheus(stores[to].url, '{cluster="rollup",route=""}', Date.now())),
      );
      expect(v2).toEqual(v1);
      expect(valuesOf(v2?.samples ?? {}, 'all:up').at(-1)).toBe('1');
      expect(valuesOf(v2?.samples ?? {}, 'all:duration').at(-1)).toHaveProperty('buckets');
    });
  });

  test('the metadata of a 2.0 sender reaches both kinds of store', async () => {
    const request = { method: 'POST', headers: REQUEST_HEADERS.v2, body: describedCounter() };
    expect((await fetch(`${tandem.url}/api/v1/write`, request)).status).toBe(204);
    await eventually(async () => {
      const typed = await query(stores.v2.url, 'shipped_bytes_total{__type__="counter",__unit__="bytes"}');
      expect(typed.map((series) => series.metric['route'] ?? '').sort()).toEqual(['', 'chain', 'relabeled']);
      const { data } = (await getJson(`${victoria.url}/api/v1/metadata`)) as { data: object };
      expect(Object.values(data)).toContainEqual([{ type: 'counter', help: 'Bytes shipped.', unit: 'bytes' }]);
    });
  });

  test('what was left out is counted by reason, and nothing was refused', async () => {
    expect(await metric(tandem.url, DROPPED, { target: 'relabeled-v2', reason: 'relabeled' })).toBeGreaterThan(0);
    expect(await metric(tandem.url, DROPPED, { target: 'plain-v1' })).toBe(0);
    expect(await metric(tandem.url, DROPPED, { target: 'plain-v2' })).toBe(0);
    expect(await metric(tandem.url, DROPPED, { reason: 'refused' })).toBe(0);
    for (const name of ['plain-v1', 'plain-v2', 'relabeled-v1', 'relabeled-v2', 'victoria', 'tandem']) {
      expect(await metric(tandem.url, 'tandem_forward_requests_total', { target: name, outcome: 'refused' })).toBe(0);
    }
  });
});
