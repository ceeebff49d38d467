import { expect, test } from '@jest/globals';
import { parseSelector } from '@tandem/promql/syntax';
import { MemoryBudget } from '@tandem/runtime/memory';

import type { Match } from '../../src/federate/followed-selectors.ts';
import { Holdings } from '../../src/federate/holdings.ts';
import { SETTINGS } from './federated.ts';

const MINUTE = 60_000;

function matchOf(text: string): Match {
  const parsed = parseSelector(text);
  if (!parsed.ok) throw new Error(parsed.problem.message);
  return { text, selector: parsed.value };
}

class Site {
  nowMs = 0;
  readonly budget = new MemoryBudget();
  readonly holdings = new Holdings({
    settings: SETTINGS,
    budget: this.budget,
    now: () => this.nowMs,
    onRefused: () => undefined,
  });

  /** Adds a sample to each of 5,000 series, which takes a sweep several steps. */
  scrape(metric: string): void {
    const unreadable = (): void => undefined;
    this.holdings.add('team', unreadable, (reader) => {
      for (let id = 0; id < 5000; id++) {
        const labels = [
          { name: '__name__', value: metric },
          { name: 'id', value: `${id}` },
        ];
        if (reader.series(metric.length, id, () => labels, Boolean) >= 0) reader.sample(0, this.nowMs, 1);
      }
    });
  }

  async seriesAt(minute: number, ...metrics: readonly string[]): Promise<number> {
    this.nowMs = minute * MINUTE;
    for (const metric of metrics) this.scrape(metric);
    await this.holdings.sweep();
    return this.holdings.series;
  }
}

test('series go after the lookback, and a selector after an hour without a scrape, with all their memory', async () => {
  const site = new Site();
  site.holdings.ask('team', [matchOf('up')], 1);
  expect(await site.seriesAt(0, 'up', 'load')).toBe(5000);
  expect(await site.seriesAt(5)).toBe(5000);
  expect(await site.seriesAt(6)).toBe(0);
  expect(await site.seriesAt(60, 'up')).toBe(5000);
  expect(await site.seriesAt(61, 'up')).toBe(0);
  expect(site.holdings.isEmpty).toBe(true);
  await site.seriesAt(62);
  expect(site.budget.usedBytes).toBe(0);
});

test('a warm selector stays without a scrape, until it is no longer configured', async () => {
  const site = new Site();
  site.holdings.keepWarm([matchOf('up')], 1);
  expect(await site.seriesAt(0, 'up')).toBe(5000);
  expect(await site.seriesAt(120, 'up')).toBe(5000);
  site.holdings.keepWarm([], 2);
  expect(await site.seriesAt(121, 'up')).toBe(0);
});

test('selectors that change with every scrape push out those that were asked for longest ago', () => {
  const site = new Site();
  const ask = (text: string): ReturnType<Holdings['ask']> => {
    site.nowMs++;
    return site.holdings.ask('team', [matchOf(text)], 1);
  };
  const { tenant, asked } = ask('up');
  for (let scrape = 0; scrape < 200; scrape++) {
    ask(`{id="${'x'.repeat(100_000)}${scrape}"}`);
    ask('up');
  }
  expect(tenant.all.length).toBeLessThan(180);
  expect(asked.map((followed) => tenant.keeps(followed))).toEqual([true]);
});
