import { expect, test } from '@jest/globals';
import { encode, type Protocol, scan } from '@tandem/remote-write';
import { createMetrics } from '@tandem/runtime/telemetry';

import { INGEST_METRICS } from '../../src/metrics.ts';
import { OtherWriters } from '../../src/senders/other-writers.ts';
import { body, LABELS, SENDER, series, type SeriesSpec, T0 } from '../requests.ts';

interface Site {
  readonly log: string;
  readonly store: string;
  readonly cluster: string;
}

const HERE: Site = { log: 'here', store: 'mimir', cluster: 'prod' };

function tandem({ log, store, cluster }: Site) {
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const instruments = metrics.instruments(INGEST_METRICS);
  const others = new OtherWriters(() => ({ log, stores: new Map([['store', store]]) }), T0);
  const take = (specs: readonly SeriesSpec[], nowMs = T0, protocol: Protocol = 'v1'): void => {
    const data = encode(protocol, specs.map(series));
    const scanned = scan(protocol, data, LABELS);
    if (scanned.ok) others.observe('t', scanned.summary, nowMs);
    if (others.isMarked(protocol, data, nowMs))
      others.read({ ...SENDER, protocol, body: body(specs, protocol), receivedAtMs: nowMs });
  };
  const read = async (name: string, nowMs: number) => {
    take([{ cluster, replica: 'a' }], nowMs);
    others.collect(instruments, nowMs);
    return ((await metrics.read([name])).get(name) ?? []).map(({ labels }) => labels);
  };
  return {
    take,
    scrape: async (timestampMs = T0): Promise<SeriesSpec[]> =>
      (await read('tandem_ingest_route_info', T0)).map((labels) => ({
        name: 'tandem_ingest_route_info',
        cluster: 'monitoring',
        replica: 'a',
        timestampMs,
        labels: { instance: `${log}:9460`, ...labels },
      })),
    found: (nowMs = T0) => read('tandem_ingest_other_writer', nowMs),
  };
}

test.each(['v1', 'v2'] as const)(
  'finds another log with the same cluster and store in %s, until it is gone',
  async (protocol) => {
    const here = tandem(HERE);
    here.take(await tandem({ ...HERE, log: 'there' }).scrape(), T0, protocol);
    expect(await here.found()).toEqual([{ tenant: 't', cluster: 'prod', target: 'store', other: 'there:9460' }]);
    expect(await here.found(T0 + 301_000)).toEqual([]);
  },
);

test.each<[string, Site]>([
  ['an instance with the same log', HERE],
  ['a Tandem with a store of its own', { ...HERE, log: 'there', store: 'victoria' }],
  ['the tier above, which has clusters of its own', { ...HERE, log: 'there', cluster: 'eu' }],
])('passes over %s', async (_, site) => {
  const here = tandem(HERE);
  const scrape = await tandem(site).scrape();
  expect(scrape).toHaveLength(1);
  here.take(scrape);
  expect(await here.found()).toEqual([]);
});

test('passes over its own metrics from before a move to Kafka', async () => {
  const here = tandem(HERE);
  here.take(await tandem({ ...HERE, log: 'embedded' }).scrape(T0 - 1));
  expect(await here.found()).toEqual([]);
});
