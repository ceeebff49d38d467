// Changes of entries, kills and outages lose and double nothing.
import { expect, jest, test } from '@jest/globals';
import { type LogRecord, restoreRecord } from '@tandem/log';
import { isAggregates } from '@tandem/records';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { isSelected, type ReplayPlan } from '../../src/replay/replay-plan.ts';
import { PARTITIONS } from './pods.ts';
import { ms, Site, useSites, WEB, worstError } from './site.ts';

useSites();

const OTHER = { aggregate: [{ match: ['other'], without: ['pod'] }] };
const WIDER = { aggregate: [{ match: ['{job="web"}'], without: ['pod', 'zone'] }] };
const ONE_ZONE = { aggregate: [{ match: ['{job="web",zone="z0"}'], without: ['pod'] }] };

/** Four pods in two zones count until `to`. */
async function siteWith(keys: object, to = Infinity): Promise<Site> {
  const site = await new Site().start(keys);
  site.sender.types = { hits_total: 'counter', queue: 'gauge' };
  for (let pod = 0; pod < 4; pod++) {
    const labels = { zone: `z${pod >> 1}` };
    site.sender.add((second) => ({ hits_total: 1e5 + Math.floor(10 * Math.min(second, to)), queue: 5 }), { labels });
  }
  return site;
}

/** Returns the seconds at which a sum of the gauge is more, and those at which it is less, than it should be. */
function wrongSums(site: Site, to: number): { readonly doubled: number[]; readonly lacking: number[] } {
  const seconds = Array.from({ length: to - 20 }, (_, index) => 20 + index);
  const sumAt = (second: number): number => site.reduced.sum('queue', ms(second)) ?? 0;
  return { doubled: seconds.filter((at) => sumAt(at) > 20), lacking: seconds.filter((at) => sumAt(at) < 20) };
}

async function change(site: Site, how: string, keys: object): Promise<void> {
  if (how === 'reload') return site.reload(keys);
  site.kill();
  await site.runTo(site.second + 7);
  await site.start(keys);
}

/**
 * The store has neither the step before a raw series resumes, nor the step after the last raw sample of a series that
 * joins a metric which is aggregated already. `increase` estimates those.
 */
const STEPS = 4 * 150;

const CHANGES = [
  ['adds the first entry', {}, WEB, 0],
  ['adds an entry', OTHER, WEB, 0],
  ['drops another label', WEB, WIDER, 0],
  ['keeps a label again', WIDER, WEB, 0],
  ['matches more series and drops another label', ONE_ZONE, WIDER, STEPS / 2],
  ['matches fewer series and keeps a label again', WIDER, ONE_ZONE, STEPS / 2],
  ['lengthens the interval', WEB, { ...WEB, aggregate_interval: '1m' }, 0],
  ['removes an entry', WEB, OTHER, STEPS],
  ['removes the last entry', WEB, {}, STEPS],
] as const;

test.each(['reload', 'restart'].flatMap((how) => CHANGES.map((each) => [how, ...each] as const)))(
  'when a %s %s, each sample counts once',
  async (how, _, before, after, unbridged) => {
    const site = await siteWith(before, 350);
    await site.runTo(161);
    await change(site, how, after);
    await site.runTo(500);
    // A raw series that resumes would have the time of its aggregate again.
    const growthOf = (store: Site['raw']): number =>
      unbridged === 0 ? store.growth('hits_total') : growthAcross(store, 120);
    expect(growthOf(site.reduced)).toBe(site.raw.growth('hits_total') - unbridged);
    expect(wrongSums(site, 480)).toEqual({ doubled: [], lacking: [] });
    expect(site.reduced.refused).toEqual([]);
    expect((await site.replay(after)).select('hits_total')).toEqual(
      expect.arrayContaining([...site.reduced.select('hits_total')]),
    );
  },
);

test.each(
  [151, 156, 161].flatMap((second) => CHANGES.map(([what, before, after]) => ({ second, what, before, after }))),
)(
  'when a reload at $second s $what, a query for the present finds each gauge once',
  async ({ second, before, after }) => {
    const site = await siteWith(before);
    await site.runTo(second);
    await site.reload(after);
    const wrong: string[] = [];

    await site.runTo(300, (nowMs) => {
      const sum = site.reduced.sum('queue', nowMs);
      if (sum !== 20) wrong.push(`${sum} at ${site.second} s`);
    });

    expect(wrong.join(', ')).toBe('');
  },
);

/** Returns a counter's growth without that of each raw series across a second at which it was aggregated. */
function growthAcross(store: Site['raw'], second: number): number {
  const jumps = store.select('hits_total').map(({ labels, points }) => {
    const values = points.filter(({ value }) => value !== undefined);
    const next = values.findIndex(({ timeMs }) => timeMs > ms(second));
    const wasAggregated = !values.some(({ timeMs }) => timeMs > ms(second) && timeMs <= ms(second + 15));
    return 'pod' in labels && wasAggregated && next > 0
      ? (values[next]?.value ?? 0) - (values[next - 1]?.value ?? 0)
      : 0;
  });
  return store.growth('hits_total') - jumps.reduce((a, b) => a + b);
}

test.each([
  ['added', OTHER, WEB, 0],
  ['changed', WEB, WIDER, 0],
  ['removed', WEB, {}, STEPS],
])('a cluster that is held back while an entry is %s counts once', async (_, before, after, unbridged) => {
  const site = await siteWith(before, 450);
  await site.runTo(150);
  site.sender.cut.add(0).add(1);
  await site.runTo(200);
  await site.reload(after);
  await site.runTo(330);
  site.sender.cut.clear();
  await site.runTo(560);
  const growth = unbridged === 0 ? site.reduced.growth('hits_total') : growthAcross(site.reduced, 120);
  expect(growth).toBe(site.raw.growth('hits_total') - unbridged);
  expect(wrongSums(site, 540).doubled.length).toBeLessThanOrEqual(unbridged === 0 ? 0 : 8);
  expect(site.reduced.refused).toEqual([]);
});

test('a gauge is whole at every moment while its entry is removed', async () => {
  const site = await siteWith(WEB);
  await site.runTo(161);
  await site.reload({});
  await site.runTo(230);
  const moments = Array.from({ length: 600 }, (_, tenth) => ms(161) + 100 * tenth);
  expect(moments.filter((atMs) => site.reduced.sum('queue', atMs) !== 20)).toEqual([]);
});

test('an entry that is taken back at once makes the store refuse nothing', async () => {
  const site = await siteWith(WEB);
  await site.runTo(55);
  await site.reload({});
  await site.runTo(220);
  expect([site.formsOf('queue'), site.reduced.refused]).toEqual([['raw', 'aggregated', 'raw'], []]);
});

test('an instance with the old configuration neither sends raw samples nor takes a new entry back', async () => {
  const site = await siteWith({}, 300);
  await site.runTo(20);
  await site.start(WEB);
  await site.runTo(150);
  await site.start(WEB);
  await site.runTo(200);
  site.kill();
  await site.runTo(380);
  expect(site.formsOf('hits_total')).toEqual(['raw', 'aggregated']);
  expect(site.reduced.growth('hits_total')).toBe(site.raw.growth('hits_total'));
});

const SEEDS = Array.from({ length: testRuns(1) }, (_, run) => testSeed() + run);

test.each(SEEDS)(
  'a total grows by what its counters grow, through churn, kills and outages (seed %d)',
  async (seed) => {
    const random = new Random(seed);
    const site = await siteWith(WEB, 600);
    for (let pod = 0; pod < 12; pod++) {
      const [from, restart] = [100 + 300 * random.next(), 450 + 50 * random.next()];
      const page = (second: number): number => Math.floor(second < restart ? 5000 + 3 * second : second - restart);
      site.sender.add((second) => ({ hits_total: page(second) }), { from, to: from + 60 + 140 * random.next() });
    }
    await site.runTo(80);
    while (site.second < 600) {
      const fault = random.next();
      if (fault < 0.4) site.kill();
      else if (fault < 0.6) site.isStoreDown = true;
      else if (fault < 0.8) site.sender.cut.add(Math.floor(PARTITIONS * random.next()));
      await site.runTo(site.second + 1 + Math.floor(40 * random.next()));
      site.isStoreDown = false;
      site.sender.cut.clear();
      if (fault < 0.4) await site.start();
      await site.runTo(site.second + 1 + Math.floor(20 * random.next()));
    }
    await site.runTo(site.second + 90);
    expect(site.reduced.growth('hits_total')).toBe(site.raw.growth('hits_total'));
    expect(wrongSums(site, 600)).toEqual({ doubled: [], lacking: [] });
    expect([site.reduced.refused, site.warnings.filter((text) => text.includes('anew'))]).toEqual([[], []]);
  },
);

test.each(['aggregates', 'deduped'])(
  'totals begin anew, and say so, if the log has lost the end of %s',
  async (topic) => {
    const site = await siteWith(WEB);
    await site.runTo(200);
    site.kill();
    for (let partition = 0; partition < PARTITIONS; partition++)
      site.storage.trim(topic, partition, site.storage.partition(topic, partition).end);
    await site.start();
    await site.runTo(360);
    expect(site.warnings).toContain('the totals of aggregates begin anew');
    expect(site.formsOf('hits_total')).toEqual(['raw', 'aggregated']);
    for (let second = 200; second < 350; second++)
      expect(site.reduced.rate('hits_total', 60_000, ms(second))).toBeLessThan(41);
    expect(worstError(site, 310, 350, (store, timeMs) => store.rate('hits_total', 60_000, timeMs))).toBeLessThan(0.01);
  },
);

test('after a restore, the time that the log lacks is not counted again', async () => {
  const site = await siteWith(WEB);
  await site.runTo(150);
  site.kill();
  // The store may have had all of this time from the log that was lost.
  jest.setSystemTime(ms(400));
  for (const pod of site.sender.pods) pod.next += 255;
  site.storage.append([restoreRecord('layout', undefined)]);
  await site.start();
  await site.runTo(500);
  expect(site.reduced.growth('hits_total', ms(140))).toBeLessThan(40 * (10 + 100 + 23));
  expect(site.reduced.rate('hits_total', 60_000, ms(500))).toBeCloseTo(40, 0);
});

test('aggregates go on when a clock that was ahead is set back', async () => {
  const site = await siteWith(WEB);
  await site.runTo(100);
  jest.setSystemTime(ms(86_400));
  await jest.advanceTimersByTimeAsync(3000);
  jest.setSystemTime(ms(103));
  await site.runTo(260);
  expect(site.warnings).toContain('the totals of aggregates begin anew');
  expect(worstError(site, 220, 250, (store, timeMs) => store.rate('hits_total', 60_000, timeMs))).toBeLessThan(0.01);
});

test('a target that gains a tenant gets its series raw until they have a form', async () => {
  const site = await siteWith({ ...WEB, tenants: ['other'] });
  await site.runTo(100);
  await site.reload({ ...WEB, tenants: ['other', 't'] });
  await site.runTo(250);
  expect(site.formsOf('hits_total')).toEqual(['raw', 'aggregated']);
});

function lastAggregates({ storage }: Site): LogRecord {
  const record = storage.partition('aggregates', 0).records.findLast(({ headers }) => isAggregates(headers));
  if (record === undefined) throw new Error('the log has no aggregates');
  return record;
}

test('a replay of one cluster has its aggregates, also after the cluster label has changed', async () => {
  const site = await siteWith(WEB);
  const isReplayed = (cluster: string): boolean =>
    isSelected({ request: { cluster }, state: { fromMs: 0, toMs: Infinity } } as ReplayPlan, lastAggregates(site));
  await site.runTo(100);
  expect(['c', 'other'].map(isReplayed)).toEqual([true, false]);
  site.clusterLabel = 'job';
  await site.reload(WEB);
  await site.runTo(300);
  expect(['c', 'web'].map(isReplayed)).toEqual([false, true]);
});

test('refused aggregates can be sent again from the log', async () => {
  const site = await siteWith(WEB);
  await site.runTo(100);
  const store = await site.retry(lastAggregates(site));
  expect([...store.select('hits_total'), ...store.select('queue')]).not.toEqual([]);
});

/** Forward is away between two seconds, and its aggregator comes back a minute after the rest. */
async function outage(site: Site, from: number, to: number, meanwhile?: () => void): Promise<void> {
  await site.runTo(from);
  site.kill();
  await site.runTo(to);
  meanwhile?.();
  site.aggregatorJoinMs = 60_000;
  await site.start();
}

test('after a long outage, the raw series do not get so far ahead that the store refuses the aggregates', async () => {
  const site = await new Site().start();
  site.sender.types = { hits_total: 'counter' };
  site.sender.add((second) => ({ up: 1, hits_total: 1e5 + Math.floor(Math.min(second, 4000)) }));
  await outage(site, 150, 4200);
  await site.runTo(4400);
  expect(site.reduced.refused).toEqual([]);
  expect(site.reduced.growth('hits_total')).toBe(site.raw.growth('hits_total'));
  expect(site.reduced.sum('up', ms(4400))).toBe(1);
});

test('if the state expires during an outage, the backlog is aggregated all the same', async () => {
  const site = await siteWith(WEB, 350);
  await outage(site, 150, 400, () => site.storage.trim('aggregates', 0, site.storage.partition('aggregates', 0).end));
  await site.runTo(520);
  expect(site.reduced.growth('hits_total')).toBeGreaterThanOrEqual(site.raw.growth('hits_total') - 2 * STEPS);
  expect(site.reduced.growth('hits_total')).toBeLessThanOrEqual(site.raw.growth('hits_total'));
  expect(site.reduced.refused).toEqual([]);
});

test('what retention takes from an aggregator that is behind is counted', async () => {
  const site = await siteWith(WEB);
  await outage(site, 150, 200);
  await site.runTo(240);
  site.storage.trim('deduped', 0, site.storage.partition('deduped', 0).end - 1);
  await site.runTo(280);
  expect(await site.lostRecords()).toBeGreaterThan(0);
});
