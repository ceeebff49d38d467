import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  launchPrometheus,
  launchTandem,
  launchVictoriaMetrics,
  prometheus3,
  type PrometheusPeer,
  runTandem,
  type TandemPeer,
  tempDir,
  until,
  untilPasses,
  victoriaMetrics,
  type VictoriaMetricsPeer,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import type { Span } from '../../harness/data/samples.ts';
import { differences, type Recorded, recordedOf } from '../../harness/judge/recorded-rules.ts';
import { STEP_MS, SteppingTargets } from '../../harness/servers/stepping-targets.ts';
import { FAST_DISCOVERY } from '../../harness/stage/prometheus.ts';
import { getJson } from '../../harness/stage/query.ts';
import { clusterStatus } from '../../harness/stage/tandem-api.ts';

const WINDOW_MS = 3 * STEP_MS;
const RULES = {
  'job_code:requests:rate': `sum by (job, code) (rate(requests_total[${WINDOW_MS}ms]))`,
  'job:latency:p90': `histogram_quantile(0.9, sum by (job, le) (rate(latency_seconds_bucket[${WINDOW_MS}ms])))`,
  'job:queue:max': 'max by (job) (queue_length)',
  'job:targets:count': 'count by (job) (up)',
  'job:errors:share': 'sum by (job) (job_code:requests:rate{code="500"}) / sum by (job) (job_code:requests:rate)',
  'requests:rate': 'sum(job_code:requests:rate)',
};
/** Prometheus has no stream aggregation, so it evaluates the PromQL equivalents below. */
const AGGREGATION = '- {match: queue_length, interval: 5s, by: [job], outputs: [max, sum_samples]}';
const AGGREGATED = {
  'queue_length:5s_by_job_max': 'max by (job) (max_over_time(queue_length[5s]))',
  'queue_length:5s_by_job_sum_samples': 'sum by (job) (sum_over_time(queue_length[5s]))',
};
const TARGETS = {
  api: ['api-1:8080', 'api-2:8080', 'api-3:8080', 'api-4:8080', 'api-5:8080'],
  db: ['db-1:90', 'db-2:90'],
};
/** The cluster name of the first pair. */
const PAIR = 'prod-0';
/** A healthy Prometheus sends at least every five seconds. */
const FAILOVER_TIMEOUT_MS = 8000;
/** The order of a sum changes its last digits, and VictoriaMetrics keeps only twelve. */
const PRECISION = { prometheus: 1e-12, victoriaMetrics: 1e-11 };

const describeWith = await requires(prometheus3, victoriaMetrics);

describeWith('targets divided among two pairs of replicas, and one Prometheus that scrapes all of them', () => {
  const folder = tempDir('federation');
  const fileOf = (name: string): string => join(folder.path, name);
  const running: { stop(): Promise<unknown> }[] = [folder].map((own) => ({ stop: () => own.remove() }));
  /** The keys come from the file names: `0-a` to `1-b`, and `global`. */
  const fleet = new Map<string, PrometheusPeer>();
  let store: VictoriaMetricsPeer;
  let tandem: TandemPeer;
  /** This reference server scrapes all targets and evaluates the same rules. */
  let single: PrometheusPeer;
  /** The time at which all servers were running. */
  let completeMs = 0;

  const started = <T extends { stop(): Promise<unknown> }>(one: T): T => {
    running.push(one);
    return one;
  };
  const launch = async (name: string, config: string): Promise<PrometheusPeer> => {
    return started(await launchPrometheus({ name: `prometheus-${name}`, config, flags: FAST_DISCOVERY }));
  };
  /** Configures one server for all targets. `more` adds keys to `global`. */
  const baseConfig = ({ url: proxyUrl }: SteppingTargets, more = ''): string => {
    const jobs = Object.entries(TARGETS).map(([job, targets]) => ({
      job_name: job,
      proxy_url: proxyUrl,
      static_configs: [{ targets }],
    }));
    return `
global: { scrape_interval: 1s, external_labels: { cluster: prod }${more} }
scrape_configs: ${JSON.stringify(jobs)}
`;
  };
  const launchFleet = async (base: string): Promise<void> => {
    const file = join(folder.path, 'prometheus.yml');
    await writeFile(file, base);
    const flags = [`--base=${file}`, '--shards=2', '--replicas=2', `--url=${tandem.url}`, `--output=${folder.path}`];
    const { output } = await runTandem(['prometheus-config', ...flags]);
    const launches = [...output.matchAll(/^.*prometheus-(.*)\.yml$/gmu)].map(async ([written, name = '']) => {
      fleet.set(name, await launch(name, await readFile(written, 'utf8')));
    });
    await Promise.all(launches);
  };

  const writeRules = async (name: string, expressions: Readonly<Record<string, string>>): Promise<void> => {
    const rules = Object.entries(expressions).map(([record, expr]) => ({ record, expr }));
    await writeFile(fileOf(name), JSON.stringify({ groups: [{ name: 'federation', rules }] }));
  };

  beforeAll(async () => {
    await writeRules('rules.yml', RULES);
    await writeRules('all-rules.yml', { ...RULES, ...AGGREGATED });
    await writeFile(fileOf('aggregation.yml'), AGGREGATION);
    const targets = started(await new SteppingTargets().start());
    store = started(await launchVictoriaMetrics());
    const config = `
dedup: { update_timeout: 1s, update_timeout_jitter: 0s, failover_timeout: ${FAILOVER_TIMEOUT_MS}ms, watermark_delay: 10s }
rollup:
  rule_files: ["${fileOf('rules.yml')}"]
  stream_aggregation_files: ["${fileOf('aggregation.yml')}"]
  evaluation_interval: ${STEP_MS}ms
forward: { targets: [{ name: store, url: "${store.writeUrl}" }] }
`;
    tandem = started(await launchTandem({ command: 'up', config }));
    // The query offset ensures that a step has been scraped before it is evaluated.
    const recording = baseConfig(targets, `, evaluation_interval: ${STEP_MS}ms, rule_query_offset: ${STEP_MS}ms`);
    [single] = await Promise.all([
      launch('single', `${recording}rule_files: ["${fileOf('all-rules.yml')}"]`),
      launchFleet(baseConfig(targets)),
    ]);
    completeMs = Date.now();
  });
  afterAll(async () => {
    for (const one of running.toReversed()) await one.stop();
  });

  const recorded = (url: string | undefined, span: Span): Promise<Recorded> =>
    recordedOf(url ?? '', Object.keys({ ...RULES, ...AGGREGATED }), { ...span, intervalMs: STEP_MS });

  test('roll-ups match the single Prometheus in the store and the global server, even across a failover', async () => {
    const pair = () => clusterStatus(tandem.url, PAIR);
    await until(async () => (await pair())?.replicas.length === 2, { what: 'both replicas' });
    await fleet.get(`0-${(await pair())?.elected?.replica ?? ''}`)?.process.kill();
    await until(async () => (await pair())?.epoch === 2, { what: 'the other replica elected' });

    // The span runs from the first full window until no window contains the failover.
    const span = { fromMs: completeMs + WINDOW_MS, toMs: Date.now() + WINDOW_MS };
    const global = fleet.get('global')?.url;
    for (const url of [single.url, store.url, global]) {
      await until(async () => (await recorded(url, { fromMs: span.toMs, toMs: Infinity })).size > 0, {
        what: `evaluations after the change at ${url ?? ''}`,
        intervalMs: 200,
      });
    }
    const expected = await recorded(single.url, span);
    await untilPasses('all evaluations in the store', async () => {
      expect(differences(await recorded(store.url, span), expected, PRECISION.victoriaMetrics)).toEqual([]);
    });
    // If several evaluations are recorded at once, as after the failover, a scrape sees only the newest.
    const scraped = await recorded(global, span);
    const found = new Map([...expected].filter(([key]) => scraped.has(key)));
    expect(differences(scraped, found, PRECISION.prometheus)).toEqual([]);
    expect(found.size).toBeGreaterThan(expected.size / 3);
    expect(new Set([...expected.keys()].map((key) => key.slice(key.lastIndexOf('@')))).size).toBeGreaterThan(2);
    expect(await getJson(`${store.url}/api/v1/label/worker/values`)).toMatchObject({ data: ['0', '1'] });
  });
});
