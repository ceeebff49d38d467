import { expect, test } from '@jest/globals';
import { counter, createMetrics, gauge } from '@tandem/runtime/telemetry';

import { MetricSampler } from '../../src/status/reported-metrics.ts';

const registry = () => createMetrics({ version: '1', processMetrics: false });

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
  expect(await new MetricSampler(metrics, 0, ['tandem_dedup_lag_seconds']).sample(1)).toMatchObject([
    { series: [{ value: 7, perSecond: 0 }] },
  ]);
});

test('a series of an info metric has the time at which it appeared', async () => {
  const metrics = registry();
  const name = 'tandem_rollup_rule_files_info';
  const { files } = metrics.instruments({ files: gauge({ name, help: 'h', labels: ['hash'] }) });
  const sampler = new MetricSampler(metrics, 0);
  const withHash = async (hash: string, atMs: number): Promise<unknown> => {
    files.reset();
    files.set({ hash }, 1);
    return (await sampler.sample(atMs))[0]?.series[0];
  };
  expect(await withHash('old', 3000)).toEqual({ labels: { hash: 'old' }, value: 1, perSecond: 0, grewAtMs: 3000 });
  expect(await withHash('old', 6000)).toMatchObject({ grewAtMs: 3000 });
  expect(await withHash('new', 9000)).toMatchObject({ grewAtMs: 9000 });
  expect(await withHash('old', 12_000)).toMatchObject({ grewAtMs: 12_000 });
});
