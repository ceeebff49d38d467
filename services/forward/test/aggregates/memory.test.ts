// A metric that outgrows the memory budget goes raw alone, and returns by itself.
import { expect, test } from '@jest/globals';
import { MemoryBudget } from '@tandem/runtime/memory';

import type { PodOptions } from './pods.ts';
import { ms, Site, useSites, worstError } from './site.ts';

useSites();

/** It has room for about ten aggregates, or 60 series. */
const LIMIT_BYTES = 36_000;
const ANEW = 'the totals of aggregates begin anew';

async function startSite(limitBytes = LIMIT_BYTES): Promise<Site> {
  const site = new Site();
  site.budget = new MemoryBudget(limitBytes);
  site.sender.types = { hits_total: 'counter', orders_total: 'counter', queue: 'gauge' };
  for (let pod = 0; pod < 2; pod++)
    site.sender.add((second) => ({ hits_total: 1e5 + Math.floor(100 * second), orders_total: second, queue: 3 }));
  return site.start();
}

function explode(site: Site, name: string, options: PodOptions, label = 'order', count = 30): void {
  for (let id = 0; id < count; id++)
    site.sender.add(() => ({ [name]: 1 }), { ...options, labels: { pod: 'p0', [label]: `id${id}` } });
}

async function restart(site: Site): Promise<void> {
  site.kill();
  site.budget = new MemoryBudget(LIMIT_BYTES);
  await site.start();
}

async function peakUntil(site: Site, to: number): Promise<number> {
  let peak = 0;
  await site.runTo(to, () => (peak = Math.max(peak, site.budget.usedBytes)));
  return peak;
}

function expectNeighbourWell(site: Site, from = 150): void {
  const error = worstError(site, from, site.second - 20, (store, timeMs) => store.rate('hits_total', 60_000, timeMs));
  expect(error).toBeLessThan(0.01);
  expect([site.formsOf('hits_total'), site.reduced.refused]).toEqual([['raw', 'aggregated'], []]);
}

test.each([
  ['orders_total', 'order', 30],
  ['queue', 'pod', 80],
])('%s is raw while its label %s has exploded, across kills too', async (name, label, count) => {
  const site = await startSite();
  await site.runTo(150);
  const usualBytes = site.budget.usedBytes;
  explode(site, name, { from: 150, to: 420 }, label, count);
  expect(await peakUntil(site, 176)).toBeLessThanOrEqual(LIMIT_BYTES);
  expect([...site.overBudget]).toMatchObject([{ name, tenant: 't', cluster: 'c', label }]);
  expect(await site.dropped('aggregate-over-budget')).toBeGreaterThan(0);
  await restart(site);
  expect(await peakUntil(site, 420)).toBeLessThanOrEqual(LIMIT_BYTES);
  expect(await site.misfits()).toEqual({ [name]: 'memory' });
  expect(worstError(site, 240, 410, (store, timeMs) => store.sum(name, timeMs))).toBe(0);

  await site.runTo(930);
  await restart(site);
  await site.runTo(960);
  expect(site.formsOf(name)).toEqual(['raw', 'aggregated', 'raw', 'aggregated']);
  expect([await site.misfits(), site.overBudget.size, site.budget.usedBytes]).toEqual([{}, 0, usualBytes]);
  expect(site.warnings).not.toContain(ANEW);
  expectNeighbourWell(site);
});

test.each([
  ['its snapshot', 250],
  ['the steps since', 230],
])('an aggregator gets past an explosion that one without a budget has left in %s', async (_, second) => {
  const site = await startSite(Infinity);
  explode(site, 'orders_total', { from: 150 });
  await site.runTo(second);
  await restart(site);
  expect(await peakUntil(site, 400)).toBeLessThanOrEqual(LIMIT_BYTES);
  expect(await site.misfits()).toEqual({ orders_total: 'memory' });
  expectNeighbourWell(site, 360);
});

test.each([
  ['has ended', 200, ''],
  ['goes on', Infinity, 'order'],
])('no other label is blamed after a restart, if the explosion %s', async (_, to, label) => {
  const site = await startSite();
  explode(site, 'orders_total', { from: 150, to });
  await site.runTo(230);
  await restart(site);
  await site.runTo(260);
  expect([...site.overBudget]).toMatchObject([{ name: 'orders_total', label: '' }]);
  await site.runTo(480);
  expect([...site.overBudget]).toMatchObject([{ name: 'orders_total', label }]);
});

test('pods that come and go are forgotten in time, so their metric stays aggregated', async () => {
  const site = await startSite();
  for (let from = 100; from < 1500; from += 20) site.sender.add(() => ({ queue: 1 }), { from, to: from + 30 });
  expect(await peakUntil(site, 1500)).toBeLessThanOrEqual(LIMIT_BYTES);
  expect([site.formsOf('queue'), site.warnings]).toEqual([['raw', 'aggregated'], []]);
});

test('an id in the names of metrics leaves the new ones raw, and pushes no other out', async () => {
  const site = await startSite();
  explode(site, 'unnamed', { from: 150 }, '__name__');
  expect(await peakUntil(site, 300)).toBeLessThanOrEqual(LIMIT_BYTES);
  expect([...site.overBudget]).toMatchObject([{ cluster: 'c', label: '__name__' }]);
  expect(Array.from({ length: 30 }, (_, id) => site.reduced.sum(`id${id}`, ms(290)))).toEqual(Array(30).fill(1));
  expectNeighbourWell(site);
});

test('no metric gives way for a larger consumer elsewhere in the process', async () => {
  const site = await startSite();
  await site.runTo(150);
  site.budget.open().hold(LIMIT_BYTES, LIMIT_BYTES);
  await site.runTo(160);
  expect(site.warnings).toEqual([]);
});

test('while an exploded metric is leaving, one that has not grown stays', async () => {
  const site = await startSite();
  explode(site, 'orders_total', { from: 150 });
  await site.runTo(176);
  site.budget.open().hold(LIMIT_BYTES / 2, 0);
  await site.runTo(300);
  expect(await site.misfits()).toEqual({ orders_total: 'memory' });
  expectNeighbourWell(site);
});

test.each([false, true])('a gauge has a gap instead of a sum that lacks series (killed: %s)', async (isKilled) => {
  const site = await startSite();
  explode(site, 'queue', { from: 180 }, 'pod', 80);
  await site.runTo(199);
  if (isKilled) await restart(site);
  await site.runTo(260);
  const sums = site.reduced.select('queue').flatMap(({ labels, points }) => ('pod' in labels ? [] : points));
  expect([...new Set(sums.map(({ value }) => value))].slice(-2)).toEqual([site.raw.sum('queue', ms(179)), undefined]);
  expect(site.reduced.sum('queue', ms(250))).toBe(site.raw.sum('queue', ms(250)));
  expect(site.warnings).not.toContain(ANEW);
});
