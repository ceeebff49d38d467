import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { CUSTOM_BUCKETS, type FloatHistogram, toMessage } from '@tandem/prometheus/histogram';
import { compress, encode, type SeriesInput } from '@tandem/remote-write';
import { planOf } from '@tandem/rules/test/prometheus/evaluate';
import { createServer, type HttpServer } from '@tandem/runtime/server';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { launchPrometheus, prometheus3, type PrometheusPeer, until } from '@tandem/testing';
import { onDemand, peerAnswers, requires } from '@tandem/testing/suites';
import protobuf from 'protobufjs';

import { Federated, seriesOf } from './federated.ts';

const answers = await peerAnswers(import.meta.url, prometheus3);
const describeWithPrometheus = await requires(prometheus3);

const MINUTE = 60_000;
const PROTOBUF = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';
const schema = new protobuf.Root().loadSync(join(import.meta.dirname, '../../../../proto/metric_family.proto'));
const MetricFamily = schema.lookupType('io.prometheus.client.MetricFamily');

const NO_BUCKETS = { indexes: [], counts: [] };
const EXPONENTIAL: FloatHistogram = {
  schema: 2,
  zeroThreshold: 1e-128,
  customBounds: [],
  zeroCount: 1.5,
  count: 10,
  sum: -7.25,
  positive: { indexes: [-3, -2, 5], counts: [1, 0.5, 3] },
  negative: { indexes: [0], counts: [4] },
  resetHint: 'unknown',
};
const CUSTOM: FloatHistogram = {
  ...EXPONENTIAL,
  schema: CUSTOM_BUCKETS,
  zeroThreshold: 0,
  customBounds: [0.1, 0.5, 2],
  zeroCount: 0,
  positive: { indexes: [0, 2, 3], counts: [1, 7, 2] },
  negative: NO_BUCKETS,
};
const EMPTY: FloatHistogram = {
  ...EXPONENTIAL,
  zeroThreshold: 0,
  zeroCount: 0,
  count: 0,
  sum: 0,
  positive: NO_BUCKETS,
  negative: NO_BUCKETS,
};

/** Builds series of every kind up to a time. Histograms have the job `h`. */
function seriesUntil(endMs: number): readonly SeriesInput[] {
  const histogram = (name: string, value: FloatHistogram): SeriesInput => ({
    labels: seriesOf({ __name__: name, job: 'h' }, []).labels,
    samples: [],
    histograms: [{ message: toMessage(value), timestampMs: endMs }],
  });
  const numbers = [0, -0.5, 1e-7, 0.000_123, 123_456, 1_234_567.5, 1e21, NaN, Infinity, -Infinity];
  return [
    ...numbers.map((value, place) => seriesOf({ __name__: 'number', job: 'a', place: `${place}` }, [[endMs, value]])),
    seriesOf({ __name__: 'requests_total', instance: 'i', job: 'a' }, [
      [endMs - MINUTE, 1],
      [endMs, 2],
    ]),
    seriesOf({ __name__: 'requests_total', job: 'b', path: 'a "b"\\\n'.repeat(200) }, [[endMs - 2 * MINUTE, 3]]),
    seriesOf({ __name__: 'ended', job: 'a' }, [
      [endMs - MINUTE, 1],
      [endMs, 'stale'],
    ]),
    seriesOf({ __name__: 'too.old', job: 'a' }, [[endMs - 6 * MINUTE, 1]]),
    seriesOf({ __name__: 'in.utf-8', 'label.of_ü': 'ü', job: 'a' }, [[endMs, 1]]),
    histogram('exponential', EXPONENTIAL),
    histogram('gauges', { ...EXPONENTIAL, resetHint: 'gauge' }),
    histogram('custom', CUSTOM),
  ];
}

async function writeTo({ url }: PrometheusPeer, series: readonly SeriesInput[]): Promise<void> {
  const headers = { 'content-encoding': 'snappy', 'content-type': 'application/x-protobuf' };
  const body = compress(encode('v1', series));
  const response = await fetch(`${url}/api/v1/write`, { method: 'POST', headers, body });
  if (!response.ok) throw new Error(await response.text());
}

/** Serves Tandem's federation over HTTP. */
async function serve(federated: Federated): Promise<HttpServer> {
  const server = createServer({
    listenAddress: { host: '127.0.0.1', port: 0 },
    routes: [federated.federation.route],
    logger: NO_LOGGER,
    metrics: createMetrics({ version: 'test', processMetrics: false }),
  });
  await server.start();
  return server;
}

describe('the same samples', () => {
  const endMs = Date.now();
  const series = seriesUntil(endMs);
  const federated = new Federated(endMs, { externalLabels: [{ name: 'zone', value: 'ie' }] });
  const prometheus = onDemand(() =>
    launchPrometheus({
      config: 'global: { external_labels: { zone: ie } }',
      flags: ['--web.enable-remote-write-receiver'],
    }),
  );
  let server: HttpServer;

  beforeAll(async () => {
    if (answers.isLive) await writeTo(await prometheus(), series);
    await federated.write(series);
    await federated.start();
    server = await serve(federated);
  });
  afterAll(async () => {
    await server.stop();
    await federated.stop();
  });

  /** Sends a request to Tandem and Prometheus, expects `read` to see the same in both responses, and returns that. */
  async function expectSame<T>(
    selectors: readonly string[],
    headers: Readonly<Record<string, string>>,
    read: (response: Response, endMs: number) => Promise<T>,
  ): Promise<T> {
    const query = new URLSearchParams(selectors.map((text): [string, string] => ['match[]', text]));
    const ask = async ({ url }: { readonly url: string }): Promise<T> =>
      read(await fetch(`${url}/federate?${query.toString()}`, { headers }), endMs);
    const ours = await ask(server);
    expect(ours).toEqual(await answers.ask([selectors, headers], () => prometheus().then(ask)));
    return ours;
  }

  test.each<{ selectors: readonly string[] }>([
    { selectors: [] },
    { selectors: [''] },
    { selectors: ['{}'] },
    { selectors: ['nothing'] },
    { selectors: ['number'] },
    { selectors: ['requests_total', '{job="a",instance!=""}'] },
    { selectors: ['{instance="",job!="h"}'] },
    { selectors: ['{job=~"a|c"}'] },
    { selectors: ['{__name__=~".+",job!="h"}'] },
    { selectors: ['{"in.utf-8"}'] },
    { selectors: ['{path=~"a.+"}'] },
    { selectors: ['{path!~"a.+",job="b"}'] },
    { selectors: ['{path=~"("}'] },
    { selectors: ['ended', 'too_old'] },
    { selectors: ['custom'] },
    { selectors: ['exponential'] },
    { selectors: ['up[5m]'] },
    { selectors: ['up offset 5m'] },
    { selectors: ['up @ 5'] },
    { selectors: ['number', '-up'] },
    { selectors: ['rate(up)'] },
    { selectors: ['sum(up)'] },
    { selectors: ['(up)'] },
    { selectors: ['up + up'] },
    { selectors: ['up up'] },
    { selectors: [' '] },
    { selectors: ['5'] },
  ])('give the same text response for $selectors', async ({ selectors }) => {
    for (const accept of ['*/*', 'text/plain;version=0.0.4;escaping=allow-utf-8', 'text/plain;escaping=values']) {
      await expectSame(selectors, { accept }, readText);
    }
  });

  test.each(['*/*', PROTOBUF])('are compressed if the client accepts gzip (%s)', async (accept) => {
    const said = await expectSame(['{job!="h"}'], { accept, 'accept-encoding': 'gzip' }, async (response) => {
      await response.arrayBuffer();
      return [response.headers.get('content-encoding'), response.headers.get('vary')?.toLowerCase()];
    });
    expect(said).toEqual(['gzip', 'accept-encoding']);
  });

  // Prometheus 3.14 returns the last histogram in place of every other, so they are requested one at a time.
  test.each([
    ['{job!="h"}', 'underscores', 3],
    ['{job!="h"}', 'allow-utf-8', 3],
    ['{job!="h"}', 'dots', 3],
    ['exponential', 'underscores', 1],
    ['gauges', 'underscores', 1],
    ['custom', 'underscores', 1],
  ])('give the same protobuf response for %s with escaping=%s', async (selector, escaping, families) => {
    const answer = await expectSame([selector], { accept: `${PROTOBUF};escaping=${escaping}` }, readProtobuf);
    expect(answer.families).toHaveLength(families);
  });
});

/** Each family's samples are sorted, because Prometheus returns them in any order. Times count from the last sample. */
interface Answer {
  readonly status: number;
  readonly contentType: string | null;
  readonly families: readonly unknown[];
}

async function readText(response: Response, endMs: number): Promise<Answer> {
  const text = (await response.text()).replaceAll(/ \d{13}$/gmu, (time) => ` ${Number(time) - endMs}`);
  const families = text.split(/^(?=# TYPE)/mu).map((family) => family.split('\n').sort());
  return { status: response.status, contentType: response.headers.get('content-type'), families };
}

async function readProtobuf(response: Response, endMs: number): Promise<Answer> {
  const reader = protobuf.Reader.create(new Uint8Array(await response.arrayBuffer()));
  const families: unknown[] = [];
  while (reader.pos < reader.len) {
    // The option `json` writes NaN and the infinities as text, which can be stored.
    const family = MetricFamily.toObject(MetricFamily.decodeDelimited(reader), { longs: Number, json: true });
    const metrics = (family['metric'] as readonly { readonly label: unknown; readonly timestampMs: number }[]).map(
      (metric) => ({ ...metric, timestampMs: metric.timestampMs - endMs }),
    );
    const keyOf = ({ label }: { readonly label: unknown }): string => JSON.stringify(label);
    families.push({ ...family, metric: metrics.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)) });
  }
  return { status: response.status, contentType: response.headers.get('content-type'), families };
}

describeWithPrometheus('a Prometheus that scrapes', () => {
  const endMs = Date.now();
  const series = [
    ...seriesUntil(endMs),
    {
      ...seriesOf({ __name__: 'empty', job: 'h' }, []),
      histograms: [{ message: toMessage(EMPTY), timestampMs: endMs }],
    },
  ];
  const rules = {
    groups: [{ name: 'g', rules: [{ record: 'requests_total', expr: 'sum by (job) (all_requests_total)' }] }],
  };
  const federated = new Federated(endMs, {}, [planOf(JSON.stringify(rules))]);
  let source: PrometheusPeer;
  let scraper: PrometheusPeer;
  let server: HttpServer;

  beforeAll(async () => {
    await federated.write(series);
    await federated.start();
    server = await serve(federated);
    source = await launchPrometheus({ config: '{}', flags: ['--web.enable-remote-write-receiver'] });
    await writeTo(source, series);
    scraper = await launchPrometheus({ config: scrapeConfig(new URL(server.url).host) });
  });
  afterAll(async () => {
    await Promise.all([source.stop(), scraper.stop(), server.stop()]);
    await federated.stop();
  });

  test('with honor_labels gets the same series, values and metadata', async () => {
    const query = '{job=~"a|b|h"}';
    const theirs = await instant(source, query, endMs);
    expect(theirs).toHaveLength(17);
    await until(async () => (await instant(scraper, query, endMs)).length > 0, { what: 'a scrape' });
    const scraped = await instant(scraper, query, endMs);
    expect(scraped.filter(([metric]) => !metric.includes('"custom'))).toEqual(
      theirs.filter(([metric]) => !metric.includes('"custom')),
    );
    // Custom buckets arrive as classic buckets, as with Prometheus' own federation.
    expect(scraped.filter(([metric]) => metric.includes('"custom_bucket"')).map(([, value]) => value)).toEqual(
      expect.arrayContaining(['1', '8', '10']),
    );
    const metadata = await fetch(`${scraper.url}/api/v1/metadata?metric=requests_total`);
    expect(await metadata.json()).toMatchObject({
      data: { requests_total: [{ type: 'counter', help: 'sum by (job) (all_requests_total)' }] },
    });
  });
});

function scrapeConfig(target: string): string {
  const job = {
    job_name: 'federate',
    honor_labels: true,
    metrics_path: '/federate',
    params: { 'match[]': ['{__name__=~".+"}'] },
    scrape_interval: '1s',
    scrape_timeout: '1s',
    scrape_native_histograms: true,
    static_configs: [{ targets: [target] }],
  };
  return JSON.stringify({ scrape_configs: [job] });
}

/** Runs an instant query and returns the sorted labels and values. */
async function instant({ url }: PrometheusPeer, query: string, timeMs: number): Promise<readonly [string, unknown][]> {
  const asked = new URLSearchParams({ query, time: String(timeMs / 1000) });
  const { data } = (await (await fetch(`${url}/api/v1/query?${asked.toString()}`)).json()) as QueryAnswer;
  return data.result
    .map(({ metric, value, histogram }): [string, unknown] => [JSON.stringify(metric), (value ?? histogram)?.[1]])
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

interface QueryAnswer {
  readonly data: {
    readonly result: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly value?: readonly [number, string];
      readonly histogram?: readonly [number, unknown];
    }[];
  };
}
