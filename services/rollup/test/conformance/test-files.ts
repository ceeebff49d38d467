import { readFileSync } from 'node:fs';
import path from 'node:path';

import { parse } from 'yaml';

import type { Value } from '../../src/engine/value.ts';
import type { TestSeries } from '../prometheus/series.ts';
import { readSeries, readValue, readValues } from './notation.ts';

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

interface WrittenTest {
  readonly input_series: readonly { readonly series: string; readonly values: string }[];
  readonly promql_expr_test: readonly {
    readonly expr: string;
    readonly eval_time: string;
    readonly exp_samples?: readonly { readonly labels: string; readonly value?: number; readonly histogram?: string }[];
  }[];
}

const MINUTE = 60_000;
const INTERVAL = MINUTE / 2;

export function pathOf(file: string): string {
  return path.join(import.meta.dirname, 'fixtures', file);
}

/** Reads a test: its samples are 30 s apart, and its rules are evaluated each minute. */
export function readRuleTest(name: string): RuleTest {
  const { tests } = parse(readFileSync(pathOf(`${name}.test.yml`), 'utf8')) as {
    readonly tests: readonly [WrittenTest];
  };
  const [{ input_series: series, promql_expr_test: expectations }] = tests;
  return {
    rules: readFileSync(pathOf(`${name}.yml`), 'utf8'),
    series: series.map(({ series: labels, values }) => ({
      labels: readSeries(labels),
      samples: readValues(values, INTERVAL),
    })),
    expectations: expectations.map(({ expr, eval_time: time, exp_samples: samples = [] }) => ({
      metric: expr,
      timeMs: Number.parseInt(time, 10) * MINUTE,
      series: samples.map(({ labels, value, histogram }) => ({
        labels: readSeries(labels),
        value: histogram === undefined ? (value ?? NaN) : readValue(histogram),
      })),
    })),
  };
}
