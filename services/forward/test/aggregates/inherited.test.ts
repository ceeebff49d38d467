// In a rolling upgrade, forward is new while the rollup of `7b0213ac` still computes the aggregates.
import { expect, test } from '@jest/globals';
import { AGGREGATES_KIND, type AggregatePeriod, encodeDedupedHeaders, headersOf } from '@tandem/records';
import { encodeCompressed } from '@tandem/remote-write';

import { ms, Site, useSites, WEB } from './site.ts';

useSites();

const PERIOD: Omit<AggregatePeriod, 'lastMs'> = {
  target: 'store',
  id: 'forward.targets;store;1',
  entries: WEB.aggregate.map((entry) => ({ ...entry, gauges: 'sum' })),
  intervalMs: 30_000,
  clusters: { general: 'cluster', ofTenants: [] },
  fromMs: ms(-600),
  starts: {},
  isOpen: true,
};
const BEFORE = 7000;

/** Appends what that rollup wrote for a second: the total, and then its checkpoint. */
function evaluate(site: Site, second: number): void {
  const timestampMs = ms(second);
  const value = BEFORE + site.raw.growth('hits_total', -Infinity, timestampMs);
  const labels = Object.entries({ __name__: 'hits_total', cluster: 'c', job: 'web' }).map(([name, text]) => ({
    name,
    value: text,
  }));
  const span = { minTimestampMs: timestampMs, maxTimestampMs: timestampMs };
  const source = { receivedAtMs: timestampMs, sourcePartition: 0, sourceOffset: 0 };
  const headers = {
    ...headersOf({ kind: AGGREGATES_KIND, target: 'store' }),
    ...encodeDedupedHeaders({ tenant: 't', protocol: '1.0', samples: 1, span, ...source }),
  };
  const place = { topic: 'rollups', partition: 0, key: null };
  site.storage.append([
    { ...place, value: encodeCompressed([{ labels, samples: [{ timestampMs, value }] }]), headers },
    {
      ...place,
      value: null,
      headers: headersOf({ kind: 'progress', aggregated: [{ ...PERIOD, lastMs: timestampMs }] }),
    },
  ]);
}

test.each([
  ['its entries', WEB, ['aggregated']],
  ['no entries', {}, ['aggregated', 'raw']],
])('with %s, forward goes on with the total once that rollup has stopped', async (_, keys, forms) => {
  const site = new Site();
  for (let pod = 0; pod < 3; pod++)
    site.sender.add((second) => ({ hits_total: 1e5 + Math.floor(10 * Math.min(second, 170)) }));
  evaluate(site, 0);
  await site.start(keys);
  for (let second = 30; second <= 120; second += 30) {
    await site.runTo(second + 6);
    evaluate(site, second);
  }
  await site.runTo(260);
  site.kill();
  await site.start(keys);
  await site.runTo(600);
  expect([site.formsOf('hits_total'), site.reduced.refused]).toEqual([forms, []]);
  expect(site.reduced.growth('hits_total')).toBe(site.raw.growth('hits_total'));
});
