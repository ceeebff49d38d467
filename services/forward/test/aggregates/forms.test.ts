// A metric is aggregated only where that is right, and keeps its form.
import { expect, test } from '@jest/globals';

import { forwardSection } from '../../src/config/index.ts';
import type { PodOptions } from './pods.ts';
import { ms, Site, useSites, WEB, worstError } from './site.ts';

useSites();

const counts = (second: number): number => 1e5 + Math.floor(10 * second);
const swings = (second: number): number => 20 + (Math.floor(second / 15) % 3);
const stands = (): number => 20;
const AGGREGATED = ['raw', 'aggregated'];

/** Each has its type in the metadata, if any, its values, and why it is sent raw. */
const METRICS = {
  pg_activity_count: ['gauge', stands, undefined],
  memory_total: ['gauge', counts, undefined],
  sent_bytes: ['counter', counts, undefined],
  hits_total: [undefined, counts, undefined],
  took_bucket: [undefined, counts, undefined],
  took_sum: [undefined, counts, undefined],
  took_count: [undefined, counts, undefined],
  queue: [undefined, swings, undefined],
  limit: [undefined, stands, undefined],
  threads_count: [undefined, swings, 'contradicted'],
  workers_count: [undefined, stands, 'untyped'],
  disks_total: [undefined, stands, 'untyped'],
  page_faults: [undefined, counts, 'untyped'],
} as const;

test('a type comes from metadata, then from a name that the values do not contradict, and outlasts a restart', async () => {
  const site = await new Site().start();
  const rows = Object.entries(METRICS);
  site.sender.types = Object.fromEntries(rows.flatMap(([name, [type]]) => (type === undefined ? [] : [[name, type]])));
  for (let pod = 0; pod < 3; pod++)
    site.sender.add((second) => Object.fromEntries(rows.map(([name, [, valueAt]]) => [name, valueAt(second)])));
  await site.runTo(200);
  site.sender.types = {};
  site.kill();
  await site.start();
  await site.runTo(420);
  const misfits = Object.fromEntries(
    rows.flatMap(([name, [, , misfit]]) => (misfit === undefined ? [] : [[name, misfit]])),
  );
  expect(await site.misfits()).toEqual(misfits);
  expect(rows.map(([name]) => site.formsOf(name))).toEqual(
    rows.map(([name]) => (name in misfits ? ['raw'] : AGGREGATED)),
  );
  for (const name of ['pg_activity_count', 'limit', ...Object.keys(misfits)])
    expect([name, worstError(site, 20, 410, (store, timeMs) => store.sum(name, timeMs))]).toEqual([name, 0]);
  expect(worstError(site, 200, 410, (store, timeMs) => store.sum('memory_total', timeMs))).toBeLessThan(0.01);
  for (const name of ['sent_bytes', 'hits_total', 'took_count'])
    expect(worstError(site, 220, 410, (store, timeMs) => store.rate(name, 60_000, timeMs))).toBeLessThan(0.01);
  expect(site.reduced.refused).toEqual([]);
});

test("an entry's type goes before metadata and names, and so mends a metric that was sent raw", async () => {
  const site = await new Site().start();
  site.sender.types = { page_faults: 'gauge' };
  for (let pod = 0; pod < 2; pod++)
    site.sender.add((second) => ({ threads_count: swings(second), page_faults: counts(second) }));
  await site.runTo(150);
  const typed = (name: string, type: string): object => ({ match: [name], without: ['pod'], type });
  await site.reload({ aggregate: [typed('threads_count', 'gauge'), typed('page_faults', 'counter')] });
  await site.runTo(400);
  expect([await site.misfits(), site.formsOf('threads_count')]).toEqual([{}, AGGREGATED]);
  expect(site.reduced.sum('page_faults', ms(390))).toBeLessThan(1e4);
  expect(worstError(site, 330, 390, (store, timeMs) => store.rate('page_faults', 60_000, timeMs))).toBeLessThan(0.01);
});

test.each([
  [
    'a counter by its name that falls',
    'users_total',
    (second: number) => (second < 200 ? counts(second) : 9e4 - second),
  ],
  ['a gauge by its name that only rises', 'errors', (second: number) => (second < 200 ? 0 : Math.floor(second))],
])('%s goes raw for good', async (_, name, valueAt) => {
  const site = await new Site().start();
  for (let pod = 0; pod < 3; pod++) site.sender.add((second) => ({ [name]: valueAt(Math.min(second, 300)) }));
  await site.runTo(310);
  await site.reload(WEB);
  await site.runTo(500);
  expect([await site.misfits(), site.formsOf(name)]).toEqual([{ [name]: 'contradicted' }, [...AGGREGATED, 'raw']]);
  expect(worstError(site, 280, 490, (store, timeMs) => store.sum(name, timeMs))).toBe(0);
});

test("a counter stays one when a restart first hears another exporter's metadata for its name", async () => {
  const site = await new Site().start();
  site.sender.types = { sent_bytes: 'counter' };
  site.sender.add((second) => ({ sent_bytes: counts(second) }));
  await site.runTo(150);
  site.sender.types = { sent_bytes: 'gauge' };
  await site.reload(WEB);
  await site.runTo(300);
  expect(site.reduced.growth('sent_bytes')).toBeLessThanOrEqual(site.raw.growth('sent_bytes'));
});

test('a metric whose metadata and values have changed gets its new type', async () => {
  const site = await new Site().start();
  site.sender.types = { jobs: 'counter' };
  site.sender.add((second) => ({ jobs: second < 150 ? counts(second) : 9e4 - Math.floor(Math.min(second, 300)) }));
  await site.runTo(150);
  site.sender.types = { jobs: 'gauge' };
  await site.reload(WEB);
  await site.runTo(400);
  expect(site.reduced.sum('jobs', ms(390))).toBe(site.raw.sum('jobs', ms(390)));
});

const housekeeping = (second: number): number => (second * second * 7) % 13;

test.each<[string, PodOptions, PodOptions]>([
  ['old', { ageAt: () => 600 }, { ageAt: () => 600 }],
  ['slow', { every: 150 }, { every: 150 }],
  ['uneven', { ageAt: housekeeping }, { ageAt: housekeeping }],
  ['twin', { labels: { pod: '' } }, {}],
])('a counter that is %s is sent as it is, and named', async (misfit, first, second) => {
  const site = await new Site().start();
  site.sender.types = { odd_total: 'counter', hits_total: 'counter' };
  for (const options of [first, second, second]) site.sender.add((at) => ({ odd_total: counts(at) }), options);
  for (let pod = 0; pod < 2; pod++) site.sender.add((at) => ({ hits_total: counts(at) }));
  await site.runTo(242);
  expect(await site.misfits()).toEqual({ odd_total: misfit });
  expect(site.reduced.select('odd_total')).toEqual(site.raw.select('odd_total'));
  expect([site.formsOf('hits_total'), site.warnings]).toEqual([AGGREGATED, ['a metric is sent raw']]);
});

test('a counter that is pushed now and then ends up raw, and is named', async () => {
  const site = await new Site().start();
  site.sender.types = { pushed_total: 'counter' };
  const isPushed = (second: number): boolean => second < 200 || [0, 1, 4].includes(Math.floor(second / 60) % 6);
  for (let pod = 0; pod < 2; pod++)
    site.sender.add((at) => (isPushed(at) ? { pushed_total: counts(at) } : {}), { every: 60, ageAt: () => 0 });
  await site.runTo(1400);
  expect(Object.keys(await site.misfits())).toEqual(['pushed_total']);
});

test.each([3, 18, 33])('a failover at %d s does not make a new counter look uneven', async (second) => {
  const site = await new Site().start({ aggregate: [{ ...WEB.aggregate[0], type: 'counter' }] });
  const pods = [0, 1].map(() => site.sender.add((at) => ({ hits_total: counts(at) })));
  await site.runTo(second);
  for (const pod of pods) pod.next += 6;
  await site.runTo(240);
  expect([site.formsOf('hits_total'), site.warnings]).toEqual([AGGREGATED, []]);
});

test("a selector without a name leaves Prometheus' own metrics and quantiles alone", async () => {
  const site = await new Site().start({
    aggregate: [...WEB.aggregate, { match: ['scrape_series_added'], without: ['pod'] }],
  });
  const page = { up: 1, scrape_duration_seconds: 1, ALERTS: 1, scrape_series_added: 1 };
  for (let pod = 0; pod < 2; pod++) {
    site.sender.add(() => page);
    site.sender.add(() => ({ took: 1 }), { labels: { quantile: '0.5' } });
  }
  await site.runTo(150);
  expect([...Object.keys(page), 'took'].map((name) => site.formsOf(name).join())).toEqual([
    'raw',
    'raw',
    'raw',
    'raw,aggregated',
    'raw',
  ]);
});

test.each([
  [{ match: ['took'], without: ['quantile'] }, 'the quantiles of a summary cannot be merged'],
  [{ match: ['took{quantile="0.9"}'], without: ['pod'] }, 'the quantiles of a summary cannot be merged'],
  [{ match: ['took_bucket'], without: ['le'] }, 'the buckets of a histogram cannot be added'],
  [{ match: ['took{pod="a"}'], without: ['pod'] }, 'cannot select by pod'],
  [{ match: ['took{'], without: ['pod'] }, 'took{: 1:6'],
])('the entry %j is refused', (entry, reason) => {
  const parsed = forwardSection.safeParse({ targets: [{ url: 'http://127.0.0.1/', aggregate: [entry] }] });
  expect(parsed.error?.issues.map(({ message }) => message)).toEqual([expect.stringContaining(reason)]);
});

test('relabeling cannot read a label that an entry drops', () => {
  const write_relabel_configs = [{ action: 'keep', source_labels: ['pod'], regex: 'web.*' }];
  const parsed = forwardSection.safeParse({ targets: [{ url: 'http://127.0.0.1/', ...WEB, write_relabel_configs }] });
  expect(parsed.error?.issues.map(({ message }) => message)).toEqual([expect.stringContaining('cannot read pod')]);
});
