import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { instanceReportRecord } from '@tandem/records';
import { counter, createMetrics, gauge } from '@tandem/runtime/telemetry';
import { ROOT } from '@tandem/testing';

import { MetricSampler, REPORTED } from '../../src/status/reported-metrics.ts';
import { reportOf } from '../reports.ts';

const registry = () => createMetrics({ version: '1', processMetrics: false });

test('every reported metric is documented', () => {
  const reference = readFileSync(join(ROOT, 'docs/reference/metrics.md'), 'utf8');
  expect(REPORTED.filter((name) => !reference.includes(`\`${name}\``))).toEqual([]);
});

test('a counter has its rate since the start, then over the last minute, and the time it last grew', async () => {
  const metrics = registry();
  const { samples } = metrics.instruments({ samples: counter({ name: 'tandem_ingest_samples_total', help: 'h' }) });
  const sampler = new MetricSampler(metrics, 0);
  const after = async (increase: number, atMs: number): Promise<unknown> => {
    samples.inc(increase);
    return (await sampler.sample(atMs))[0]?.series[0];
  };
  expect(await after(300, 3000)).toEqual({ labels: {}, value: 300, perSecond: 100, grewAtMs: 3000 });
  expect(await after(600, 30_000)).toMatchObject({ perSecond: 30, grewAtMs: 30_000 });
  expect(await after(0, 63_000)).toMatchObject({ perSecond: 10, grewAtMs: 30_000 });
  expect(await after(0, 90_000)).toMatchObject({ perSecond: 0, grewAtMs: 30_000 });
});

test('only the cheap collectors run', async () => {
  const metrics = registry();
  const { lag } = metrics.instruments({ lag: gauge({ name: 'tandem_dedup_lag_seconds', help: 'h' }) });
  metrics.beforeRead(() => lag.set(7));
  metrics.beforeRender(() => lag.set(8));
  expect(await new MetricSampler(metrics, 0).sample(1)).toMatchObject([{ series: [{ value: 7, perSecond: 0 }] }]);
});

test('a report fits a record however many series there are, and keeps the largest', async () => {
  const metrics = registry();
  for (const name of REPORTED) {
    const { one } = metrics.instruments({ one: gauge({ name, help: 'h', labels: ['target'] }) });
    for (let value = 1; value <= 500; value++) one.set({ target: `${'é'.repeat(200)}${value}` }, value);
  }
  const sampled = await new MetricSampler(metrics, 0).sample(1);
  expect(instanceReportRecord.encode(reportOf({}, { metrics: sampled })).value.length).toBeLessThan(1_000_000);
  expect(sampled.map(({ series, omitted }) => [series[0]?.value, series.length + omitted])).toEqual(
    REPORTED.map(() => [500, 500]),
  );
});
