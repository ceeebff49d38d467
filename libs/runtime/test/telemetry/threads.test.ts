import { expect, test } from '@jest/globals';

import { counter, createMetrics, gauge, histogram, internalGauge } from '../../src/telemetry/index.ts';

const DEFINITIONS = {
  records: counter({ name: 'x_records_total', help: 'Records.', labels: ['reason'] }),
  series: gauge({ name: 'x_series', help: 'Series.' }),
  electedAt: gauge({ name: 'x_elected_seconds', help: 'Time.', labels: ['cluster'] }),
  claims: gauge({ name: 'x_claims', help: 'Claims.', labels: ['target'], overThreads: 'sum' }),
  up: gauge({ name: 'x_up', help: 'Up.', overThreads: 'min' }),
  hidden: internalGauge({ name: 'x_hidden', help: 'Hidden.' }),
  duration: histogram({ name: 'x_seconds', help: 'Time.', buckets: [1] }),
};

function threadWith(value: number) {
  const metrics = createMetrics({ version: '1', processMetrics: false });
  const { records, series, electedAt, claims, up, hidden, duration } = metrics.instruments(DEFINITIONS);
  records.inc({ reason: 'late' }, value);
  records.inc({ reason: `only-${value}` });
  electedAt.set({ cluster: 'c' }, value);
  claims.set({ target: 't' }, value);
  for (const one of [up, hidden]) one.set(value);
  metrics.beforeRead(() => series.set(value));
  duration.observe(value);
  return metrics;
}

function twoThreads() {
  const main = threadWith(1);
  const other = threadWith(2);
  main.include(async (names) => structuredClone(await other.values(names)));
  return main;
}

test('a scrape shows the threads as one process', async () => {
  const lines = (await twoThreads().render()).split('\n');
  expect(lines.filter((line) => line.startsWith('x_'))).toEqual([
    'x_records_total{reason="late"} 3',
    'x_records_total{reason="only-1"} 1',
    'x_records_total{reason="only-2"} 1',
    'x_series 3',
    'x_elected_seconds{cluster="c"} 2',
    'x_claims{target="t"} 3',
    'x_up 1',
    'x_seconds_bucket{le="1"} 1',
    'x_seconds_bucket{le="+Inf"} 2',
    'x_seconds_sum 3',
    'x_seconds_count 2',
  ]);
  expect(lines.filter((line) => line.startsWith('# TYPE x_series'))).toEqual(['# TYPE x_series gauge']);
  expect(lines.filter((line) => line.startsWith('tandem_build_info'))).toEqual([expect.stringMatching(/ 1$/u)]);
});

test('so does a report', async () => {
  expect(Object.fromEntries(await twoThreads().read(['x_hidden', 'x_series', 'x_unknown']))).toEqual({
    x_hidden: [{ labels: {}, value: 3 }],
    x_series: [{ labels: {}, value: 3 }],
  });
});

test('a counter does not fall when one thread removes its share, and ends when all have', async () => {
  const [main, other] = [threadWith(4), threadWith(1)];
  main.include(other.values);
  const late = async (): Promise<string | undefined> => /reason="late"\} (\d+)/u.exec(await main.render())?.[1];
  expect(await late()).toBe('5');
  other.instruments(DEFINITIONS).records.remove({ reason: 'late' });
  expect([await late(), await late()]).toEqual(['5', '5']);
  other.instruments(DEFINITIONS).records.inc({ reason: 'late' });
  expect(await late()).toBe('6');
  for (const thread of [main, other]) thread.instruments(DEFINITIONS).records.remove({ reason: 'late' });
  expect(await late()).toBeUndefined();
});
