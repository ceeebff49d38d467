// Forward goes on with the aggregates that the rollup of format 4 has computed.
import { expect, test } from '@jest/globals';
import { PARTITIONS } from '@tandem/forward/test/aggregates/pods';
import { ms, Site, useSites, WEB, worstError } from '@tandem/forward/test/aggregates/site';
import { pass } from '@tandem/forward/test/queue/rig';
import { MemoryLog } from '@tandem/log/memory';
import { AGGREGATES_KIND, encodeDedupedHeaders, headersOf } from '@tandem/records';
import { encodeCompressed } from '@tandem/remote-write';

import { schedulesStep } from '../../../src/format-8/forward/schedules.ts';
import { contextOf } from '../../../src/step/context.ts';
import { CONFIG } from '../../support/old-log.ts';

useSites();

const PERIOD = {
  target: 'store',
  id: 'forward.targets;store;1',
  entries: WEB.aggregate.map((entry) => ({ ...entry, gauges: 'sum' })),
  intervalMs: 30_000,
  clusters: { general: 'cluster', ofTenants: [] },
  fromMs: ms(-600),
  starts: {},
};
const BEFORE = 7000;
const LAST_SECOND = 120;

/** Appends what that rollup wrote for a second: the total, and then its checkpoint. */
function evaluate(site: Site, second: number, isOpen: boolean): void {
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
  const aggregated = JSON.stringify([{ ...PERIOD, lastMs: timestampMs, isOpen }]);
  const place = { topic: 'rollups', partition: 0, key: null };
  site.storage.append([
    { ...place, value: encodeCompressed([{ labels, samples: [{ timestampMs, value }] }]), headers },
    { ...place, value: null, headers: { kind: 'progress', aggregated } },
  ]);
}

/** Returns a site whose store has got nothing yet, and whose samples go on beyond rollup's last evaluation. */
async function afterRollup(isOpen: boolean, growsUntil = 170): Promise<Site> {
  const site = new Site();
  for (let pod = 0; pod < 3; pod++)
    site.sender.add((second) => ({ hits_total: 1e5 + Math.floor(10 * Math.min(second, growsUntil)) }));
  evaluate(site, 0, true);
  for (let second = 30; second <= LAST_SECOND; second += 30) {
    await site.runTo(second + 6);
    evaluate(site, second, isOpen || second < LAST_SECOND);
  }
  await site.runTo(200);
  return site;
}

async function migrate(site: Site): Promise<void> {
  const config = { ...CONFIG, stream: { ...CONFIG.stream, kafka: { ...CONFIG.stream.kafka, topic_prefix: '' } } };
  const options = { driver: new MemoryLog(site.storage), config, signal: new AbortController().signal };
  const layout = { version: 0, partitions: PARTITIONS, past: [], spread: [], fixedPartitions: {} };
  await Promise.all([schedulesStep.run(contextOf({ ...options, report: () => undefined }, layout)), pass(1000)]);
}

test.each([
  ['its entries', WEB, ['aggregated']],
  ['no entries', {}, ['aggregated', 'raw']],
])('with %s, a store gets its backlog once, and its total goes on', async (_, keys, forms) => {
  const site = await afterRollup(true);
  await migrate(site);
  await migrate(site);
  await site.start(keys);
  await site.runTo(260);
  site.kill();
  await site.start(keys);
  await site.runTo(620);
  expect([site.formsOf('hits_total'), site.reduced.refused, site.warnings]).toEqual([forms, [], []]);
  expect(site.reduced.growth('hits_total')).toBe(site.raw.growth('hits_total'));
});

test('the rate of a total that keeps its interval stays right while its scrape interval is measured', async () => {
  const site = await afterRollup(true, Infinity);
  await migrate(site);
  await site.start({ ...WEB, aggregate_interval: '30s' });
  await site.runTo(520);
  // Forward dates aggregates eight seconds later than rollup did, so these ranges begin with its first, at second 158.
  expect(worstError(site, 278, 490, (store, timeMs) => store.rate('hits_total', 120_000, timeMs))).toBeLessThan(0.02);
});

test('the samples after a period that rollup had closed are sent raw', async () => {
  const site = await afterRollup(false);
  await migrate(site);
  await site.start({});
  await site.runTo(260);
  const raw = site.reduced.select('hits_total').filter(({ labels }) => 'pod' in labels);
  const timesMs = raw.flatMap(({ points }) => points.map(({ timeMs }) => timeMs));
  expect(Math.abs(Math.min(...timesMs) - ms(LAST_SECOND))).toBeLessThan(15_000);
});
