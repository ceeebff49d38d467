import { readFileSync } from 'node:fs';
import path from 'node:path';

import type { Value } from '@tandem/promql';
import { readSeries, readValue, readValues } from '@tandem/promql/notation';

import { readTestFile } from '../../src/test-file.ts';
import type { TestSeries } from '../prometheus/series.ts';

/** The `promtool test rules` files, each next to its rule file. */
export const TEST_FILES = [
  'ranges',
  'values',
  'aggregations',
  'operators',
  'histograms',
  'labels',
  'chains',
  'windows',
  'corners',
] as const;

export interface RuleTest {
  readonly rules: string;
  readonly series: readonly TestSeries[];
  readonly expectations: readonly Expectation[];
}

/** The series of a metric at a time. */
interface Expectation {
  readonly metric: string;
  readonly timeMs: number;
  readonly series: readonly { readonly labels: ReturnType<typeof readSeries>; readonly value: Value }[];
}

export function pathOf(file: string): string {
  return path.join(import.meta.dirname, 'fixtures', file);
}

/** Reads a test: its samples are 30 s apart, and its rules are evaluated each minute. */
export function readRuleTest(name: string): RuleTest {
  const read = readTestFile(readFileSync(pathOf(`${name}.test.yml`), 'utf8'));
  const [test] = read.ok ? read.file.tests : [];
  if (test === undefined) throw new Error(JSON.stringify(read));
  const { input_series: series, promql_expr_test: expectations, interval = 0 } = test;
  return {
    rules: readFileSync(pathOf(`${name}.yml`), 'utf8'),
    series: series.map(({ series: labels, values }) => ({
      labels: readSeries(labels),
      samples: readValues(values, interval),
    })),
    expectations: expectations.map(({ expr, eval_time: timeMs = 0, exp_samples: samples }) => ({
      metric: expr,
      timeMs,
      series: samples.map(({ labels, value, histogram }) => ({
        labels: readSeries(labels),
        value: histogram === '' ? value : readValue(histogram),
      })),
    })),
  };
}
