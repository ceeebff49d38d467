import { expect, test } from '@jest/globals';
import { MemoryBudget } from '@tandem/runtime/memory';

import { NewestSamples } from '../../src/federate/newest-samples.ts';
import { bodyRecord } from '../body-record.ts';
import { seriesOf } from './federated.ts';

test.each([
  ['the limit on series', 500, Infinity],
  ['the memory budget', Infinity, 500_000],
])('a tenant that fills %s leaves room for a neighbour, and keeps its small metrics', (_, maxSeries, budgetBytes) => {
  const budget = new MemoryBudget(budgetBytes);
  let refused = 0;
  const samples = new NewestSamples({
    lookbackMs: 300_000,
    maxSeries,
    budget,
    maxDecodedBytes: 1 << 20,
    now: () => 1,
    observer: { refused: (count) => (refused += count), unreadable: () => undefined },
  });
  const addFifty = (tenant: string, metric: string, first = 0): void => {
    const series = Array.from({ length: 50 }, (_, at) => seriesOf({ __name__: metric, id: `${first + at}` }, [[1, 1]]));
    const {
      key,
      value,
      headers = {},
    } = bodyRecord(series, { topic: 'rollups', partition: 0, receivedAtMs: 1, tenant });
    samples.addRecord({ offset: 0, timestampMs: 1, key, value, headers });
  };

  addFifty('loud', 'up');
  for (let first = 0; first < 1000; first += 50) addFifty('loud', 'orders', first);
  addFifty('quiet', 'up');

  expect(['loud', 'quiet'].map((tenant) => samples.of(tenant).get('up')?.size)).toEqual([50, 50]);
  expect(samples.size).toBeLessThanOrEqual(500);
  expect(samples.size + refused).toBe(1100);
  expect(budget.usedBytes).toBeGreaterThan(350_000);
  samples.close();
  expect(budget.usedBytes).toBe(0);
});
