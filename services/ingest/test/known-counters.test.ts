import { expect, test } from '@jest/globals';
import { compress, encode, encodeFamilies, listedCounters, METRIC_TYPE } from '@tandem/remote-write';
import { createMetrics } from '@tandem/runtime/telemetry';

import { KnownCounters } from '../src/known-counters.ts';
import { INGEST_METRICS } from '../src/metrics.ts';
import { series } from './requests.ts';

function setup() {
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const known = new KnownCounters(metrics.instruments(INGEST_METRICS), { ofTenant: 3, ofAll: 5, ofRecord: 2 });
  return {
    metrics,
    declare: (tenant: string, names: readonly string[], type: number = METRIC_TYPE.counter): void =>
      known.learn(tenant, compress(encodeFamilies(names.map((name) => ({ name, type, help: '', unit: '' }))))),
    /** Returns the names that a record of them would list. */
    listed: (tenant: string, names: readonly string[]): readonly string[] => {
      const data = encode(
        'v1',
        names.map((name) => series({ name })),
      );
      const isListed = listedCounters(data, known.headerOf(tenant, data) ?? '');
      return names.filter((_, at) => isListed[at]);
    },
  };
}

test('lists neither a name that shows its type, nor one that a gauge has taken', () => {
  const { declare, listed } = setup();
  declare('t', ['a', 'b', 'c_total']);
  declare('t', ['b', 'd'], METRIC_TYPE.gauge);
  declare('t', ['a'], METRIC_TYPE.unspecified);
  expect(listed('t', ['d', 'c_total', 'b', 'a'])).toEqual(['a']);
});

test('forgets the names that were declared longest ago, first of a tenant and then of all, and counts them', async () => {
  const { declare, listed, metrics } = setup();
  declare('t', ['a', 'b', 'c']);
  declare('t', ['a', 'd']);
  expect([listed('t', ['a', 'b']), listed('t', ['c', 'd'])]).toEqual([['a'], ['c', 'd']]);
  declare('u', ['x', 'y', 'z']);
  expect(listed('t', ['c', 'a', 'd'])).toEqual(['a', 'd']);
  expect(listed('u', ['x', 'y', 'z'])).toEqual(['x', 'y']);
  const text = await metrics.render();
  expect(text).toContain('tandem_ingest_counter_names_over_limit_total{limit="memory"} 2');
  expect(text).toContain('tandem_ingest_counter_names_over_limit_total{limit="record"} 1');
});
