import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';
import { runToEnd } from '@tandem/testing';

import type { Measurement, Rule } from './measure-windows.ts';
import { planWithCost } from './plan-with-cost.ts';

const SERIES = 10_000;
const RULES: readonly Rule[] = [
  ['sum by (job) (rate(y[5m]))', 15_000, 50],
  ['sum by (job) (rate(y[1h]))', 30_000, 50],
  ['rate(y[5m])', 15_000, 50],
  ['sum(rate(y[30d]))', 15_000, 50],
  ['sum(rate(y[6h] offset 1d))', 60_000, 50],
  ['sum(quantile_over_time(0.9, y[6h]))', 30_000, 50],
  ['avg_over_time(recorded[30d])', 60_000, Math.PI],
  ['max_over_time(vector(1)[1d:5m])', 300_000, Math.PI],
];

describe('the estimated cost of a rule', () => {
  let measurements: readonly Measurement[];
  beforeAll(async () => {
    // A compiler in the background would keep the windows of the previous rule alive until it is done.
    const flags = ['--expose-gc', '--single-threaded', '--no-warnings'];
    const args = [...flags, join(import.meta.dirname, 'measure-windows.ts'), JSON.stringify(RULES)];
    const { exit, output } = await runToEnd({
      name: 'measurement',
      command: process.execPath,
      args,
      timeoutMs: 280_000,
    });
    if (exit.code !== 0) throw new Error(`cannot measure the windows: ${output}`);
    measurements = JSON.parse(output) as readonly Measurement[];
  });

  test.each(RULES)('is within a quarter of the memory that its windows take: %s', (expr, intervalMs) => {
    const { bytes = 0, series } = measurements[RULES.findIndex(([other]) => other === expr)] ?? {};
    expect(series).toEqual([SERIES]);
    const estimated = SERIES * planWithCost(expr, intervalMs).cost.memoryBytes;
    expect(Math.abs(estimated / bytes - 1)).toBeLessThan(0.25);
  });
});
