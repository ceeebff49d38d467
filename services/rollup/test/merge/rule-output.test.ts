import { describe, expect, test } from '@jest/globals';
import type { FloatHistogram } from '@tandem/prometheus/histogram';
import type { Element } from '@tandem/promql';
import { RecordedSeries, type RuleOutcome } from '@tandem/rules/evaluate';

import { encodeRecorded } from '../../src/records/rollups.ts';

const elementOf = (name: string, value: Element['value'] = 1): Element => ({
  labels: [{ name: 'a', value: name }],
  value,
});
const recorded = (...names: readonly string[]): RuleOutcome => ({
  ok: true,
  elements: names.map((name) => elementOf(name)),
});
const FAILED: RuleOutcome = { ok: false, problem: 'series collide' };

describe('rule output', () => {
  test('goes stale when no rule records it, but not when a rule fails', () => {
    const series = new RecordedSeries();
    const names = (ended: readonly (readonly { readonly value: string }[])[]): readonly (string | undefined)[] =>
      ended.map(([label]) => label?.value);
    expect(names(series.replace('t', 2, [recorded('x', 'y'), recorded('z')]))).toEqual([]);
    expect(names(series.replace('t', 2, [FAILED, recorded()]))).toEqual(['z']);
    expect(names(series.replace('t', 2, [recorded('y'), recorded()]))).toEqual(['x']);
    expect(names(series.replace('t', 2, []))).toEqual(['y']);
    expect(series.lanes).toEqual([]);
  });

  test('fits in records, even with a thousand large histograms', () => {
    const indexes = Array.from({ length: 160 }, (_, index) => index);
    const histogram = (seed: number): FloatHistogram => ({
      schema: 3,
      zeroThreshold: 0,
      customBounds: [],
      zeroCount: 0,
      count: 1,
      sum: seed,
      positive: { indexes, counts: indexes.map((index) => Math.sin(seed * 160 + index)) },
      negative: { indexes: [], counts: [] },
      resetHint: 'gauge',
    });
    const elements = Array.from({ length: 1000 }, (_, index) => elementOf(String(index), histogram(index)));
    const address = { group: 'g', topic: 'rollups', partition: 0, kind: undefined };
    const records = encodeRecorded({ tenant: 't', timeMs: 1, elements, ended: [] }, address);
    expect(records.length).toBeGreaterThan(1);
    expect(Math.max(...records.map(({ value }) => value?.length ?? 0))).toBeLessThan(1_000_000);
    expect(records.reduce((sum, { headers }) => sum + Number(headers?.['samples']), 0)).toBe(1000);
  });
});
