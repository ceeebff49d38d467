import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { MetricSampler } from '@tandem/admin/status/reported-metrics';
import { reportOf } from '@tandem/admin/test/reports';
import { instanceReportRecord } from '@tandem/records';
import { createMetrics, gauge } from '@tandem/runtime/telemetry';
import { ROOT } from '@tandem/testing';

import { REPORTED } from '../src/reported-metrics.ts';

test('every reported metric is documented', () => {
  const reference = readFileSync(join(ROOT, 'docs/reference/metrics.md'), 'utf8');
  expect(REPORTED.filter((name) => !reference.includes(`\`${name}\``))).toEqual([]);
});

test('a report fits a record however many series there are, and keeps the largest', async () => {
  const metrics = createMetrics({ version: '1', processMetrics: false });
  for (const name of REPORTED) {
    const { one } = metrics.instruments({ one: gauge({ name, help: 'h', labels: ['target'] }) });
    for (let value = 1; value <= 500; value++) one.set({ target: `${'é'.repeat(200)}${value}` }, value);
  }
  const sampled = await new MetricSampler(metrics, 0, REPORTED).sample(1);
  expect(instanceReportRecord.encode(reportOf({}, { metrics: sampled })).value.length).toBeLessThan(1_000_000);
  expect(sampled.map(({ series, omitted }) => [series[0]?.value, series.length + omitted])).toEqual(
    REPORTED.map(() => [500, 500]),
  );
});
