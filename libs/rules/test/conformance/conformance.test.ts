import { describe, expect, test } from '@jest/globals';
import { readSeries, readValues } from '@tandem/promql/notation';
import { closeTo, numbersOf } from '@tandem/promql/test/close-to';

import { readRuleFile } from '../../src/files/read-rule-file.ts';
import { planGroups } from '../../src/plan/plan-groups.ts';
import { evaluate, fill, keyOf, memoryOf } from '../prometheus/evaluate.ts';
import { FAILING_RULES, failingRuleFile, SERIES } from './failing-rules.ts';
import { readRuleTest, TEST_FILES } from './test-files.ts';

const MINUTE = 60_000;

describe.each(TEST_FILES)('records the same as Prometheus: %s', (name) => {
  const { rules, series, expectations } = readRuleTest(name);
  const file = readRuleFile(rules, name, { intervalMs: 60_000, queryOffsetMs: 0 });
  if (!file.ok) throw new Error(JSON.stringify(file.problems));
  const { groups, refused } = planGroups(file.groups, { maxWindowMs: 3_600_000 });
  const times = [...new Set(expectations.map(({ timeMs }) => timeMs))];
  const evaluations = Array.from({ length: Math.max(...times) / MINUTE + 1 }, (_, minute) => minute * MINUTE);
  const sources = groups.map((group) => fill(group, series));
  const memory = memoryOf(groups);
  const recorded = evaluations.flatMap((timeMs) =>
    groups.flatMap((group, number) =>
      evaluate(group, sources[number] ?? [], timeMs, memory).map((outcome, index) => ({
        timeMs,
        record: group.rules[index]?.rule.record,
        outcome,
      })),
    ),
  );

  test('all rules are computed on the stream', () => {
    expect(refused.map(({ rule, refusal }) => `${rule.text}: ${refusal.reason}`)).toEqual([]);
  });

  test.each(file.groups.flatMap((group) => group.rules))('$record: $text', ({ record }) => {
    const own = expectations.filter(({ metric }) => metric === record);
    expect(own).toHaveLength(times.length);
    for (const { timeMs, series: expected } of own) {
      const outcomes = recorded.filter((one) => one.timeMs === timeMs && one.record === record);
      expect(outcomes.filter(({ outcome }) => typeof outcome === 'string')).toEqual([]);
      const values = numbersOf(outcomes.flatMap(({ outcome }) => (typeof outcome === 'string' ? [] : [...outcome])));
      const wanted = numbersOf(expected.map(({ labels, value }) => [keyOf(labels), value]));
      expect(closeTo(values, wanted)).toEqual(wanted);
    }
  });
});

describe('an evaluation fails with the same error as in Prometheus', () => {
  const file = readRuleFile(failingRuleFile(), 'failing', { intervalMs: 60_000, queryOffsetMs: 0 });
  const { groups } = planGroups(file.ok ? file.groups : [], { maxWindowMs: 3_600_000 });

  test.each(FAILING_RULES.map((rule, index) => ({ ...rule, index })))('$expr $labels $limit', ({ index, problem }) => {
    const group = groups[index];
    if (group === undefined) throw new Error('is not planned');
    const series = SERIES.map((one) => ({ labels: readSeries(one), samples: readValues('1x5', 60_000) }));
    const [outcome] = evaluate(group, fill(group, series), 0);
    expect(outcome).toContain(problem);
  });
});

test('a histogram with a negative count is dropped, and the other series are recorded', () => {
  const file = readRuleFile(
    'groups: [{name: a, rules: [{record: x, expr: -load}, {record: y, expr: count(x)}]}]',
    'a',
    {
      intervalMs: 60_000,
      queryOffsetMs: 0,
    },
  );
  const [group] = planGroups(file.ok ? file.groups : [], { maxWindowMs: 3_600_000 }).groups;
  if (group === undefined) throw new Error('is not planned');
  const values = { 'load{of="floats"}': '1x5', 'load{of="histograms"}': '{{schema:0 count:1 sum:1 buckets:[1]}}x5' };
  const series = Object.entries(values).map(([labels, text]) => ({
    labels: readSeries(labels),
    samples: readValues(text, 60_000),
  }));
  const recorded = evaluate(group, fill(group, series), 0).map((outcome) =>
    typeof outcome === 'string' ? outcome : Array.from(outcome),
  );
  expect(recorded).toEqual([[[keyOf(readSeries('{of="floats"}')), -1]], [['', 1]]]);
});
