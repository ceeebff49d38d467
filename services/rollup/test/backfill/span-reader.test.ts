import { describe, expect, test } from '@jest/globals';
import type { StoreSeries } from '@tandem/query-api';
import { decodeName } from '@tandem/rules/parts';

import type { ComputedSelection } from '../../src/backfill/selections.ts';
import { SpanReader } from '../../src/backfill/span-reader.ts';

const MINUTE_MS = 60_000;
const SPAN = { fromMs: 0, toMs: MINUTE_MS };
const SELECTION: ComputedSelection = {
  kind: 'recorded',
  text: 'job:up:sum',
  query: 'sum by (job) (up)',
  recordedAs: { record: 'job:up:sum', labels: [] },
  steps: { intervalMs: MINUTE_MS, offsetMs: 0 },
  reachMs: MINUTE_MS,
  usesRecorded: true,
};

function resultOf(job: string, tenant?: string): StoreSeries {
  const named = tenant === undefined ? [] : [{ name: 'tandem_tenant', value: tenant }];
  const labels = [{ name: '__name__', value: 'job:up:sum' }, { name: 'job', value: job }, ...named];
  return { labels, times: [MINUTE_MS], values: [1], histograms: [] };
}

function readerOf(tenant: string, recorded: readonly StoreSeries[], evaluated: readonly StoreSeries[]): SpanReader {
  return new SpanReader({
    store: { samples: () => Promise.resolve(recorded), evaluate: () => Promise.resolve(evaluated) },
    places: { find: () => undefined, clusterOf: () => '', has: () => true, candidatesFor: () => [] },
    nowMs: MINUTE_MS,
    tenant,
    replicaLabel: '__replica__',
    dropLabels: [],
    isNanStale: false,
  });
}

describe('results in a store', () => {
  const merged = [resultOf('web'), resultOf('cart', 'shop'), resultOf('vault', 'bank')];

  describe.each([
    ['has recorded', (results: readonly StoreSeries[]) => [results, []] as const],
    ['evaluates', (results: readonly StoreSeries[]) => [[], results] as const],
  ])('that it %s', (_how, divide) => {
    test.each([
      ['those with its label, without the label', 'shop', merged, 'cart'],
      ['those without a label if it is the default one', 'anonymous', merged, 'web'],
      ['all if the store keeps tenants apart', 'shop', [resultOf('cart')], 'cart'],
    ])('give a tenant %s', async (_what, tenant, results, job) => {
      const [recorded, evaluated] = divide(results);
      const series = await readerOf(tenant, recorded, evaluated).read(SELECTION, SPAN);
      expect(series.map(({ name }) => decodeName(name).labels)).toEqual([resultOf(job).labels]);
    });
  });

  test('do not fit their rule any worse for the label of their tenant', async () => {
    expect(await readerOf('shop', merged, [resultOf('cart')]).misfitAt(SELECTION, MINUTE_MS)).toBeUndefined();
  });
});
