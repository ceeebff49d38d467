// What Prometheus 3.16 and 3.17 have added or corrected. The tests that ask a Prometheus do so with 3.15.
import { expect, test } from '@jest/globals';
import { formatValue, readSeries, readValues } from '@tandem/promql/notation';

import { readRuleFile } from '../src/files/read-rule-file.ts';
import { planGroups } from '../src/plan/plan-groups.ts';
import { evaluate, fill, planOf } from './prometheus/evaluate.ts';

const MINUTE = 60_000;
const SERIES = Object.entries({
  'orders_total{job="a"}': '10 13 _ _ 20 2 5',
  'früh.stück{shop.name="x"}': '6x6',
  'limits{at="1"}': '7x6',
  'limits{at="2"}': 'Infx6',
  'sent_bytes{__type__="counter",__unit__="bytes",job="a"}': '300x6',
  'lost_bytes{__type__="gauge",job="a"}': '30x6',
  balance: '{{schema:-53 count:8 sum:1 custom_values:[-1 0 1] buckets:[1 1 6]}}x6',
  sizes: '{{count:1 sum:1 buckets:[1]}}+{{count:2 sum:3 buckets:[2]}}x6',
}).map(([labels, values]) => ({ labels: readSeries(labels), samples: readValues(values, MINUTE) }));

const fileOf = (...rules: readonly object[]): string => JSON.stringify({ groups: [{ name: 'g', rules }] });

test.each([
  ['sum by (shop.name) (früh.stück{shop.name="x"})', 'shop.name x 6'],
  ['sum(früh.stück) bitand 3', '2'],
  ['1 + 6 bitor 3 bitxor 1', '7'],
  ['2^52 bitor 1 - 2^52', '1'],
  ['-1 bitand 1', 'NaN'],
  ['1.5 bitand 1', 'NaN'],
  ['increase(orders_total[3m] anchored)', 'job a 12'],
  ['rate(orders_total[1m] anchored)', 'job a 0.05'],
  ['delta(orders_total[3m] anchored)', 'job a -8'],
  ['changes(orders_total[3m] anchored)', 'job a 3'],
  ['resets(orders_total[2m] anchored)', 'job a 1'],
  ['increase(orders_total[1m] anchored offset 3m)', ''],
  ['histogram_count(increase(sizes[90s] anchored))', '4'],
  ['quantile(0, limits)', '7'],
  ['quantile_over_time(1, limits{at="2"}[2m])', 'at 2 +Inf'],
  ['year(vector(-0.5))', '1969'],
  ['rad(vector(1e308)) < bool Inf', '1'],
  ['histogram_fraction(-Inf, 0, balance)', '0.25'],
  ['sent_bytes', 'job a 300'],
  ['sent_bytes / lost_bytes', 'job a 10'],
  ['count(sum without (job) ({__name__=~".+_bytes"}))', '1'],
  ['count by (__type__) (absent(nothing{__type__="gauge"})) and on (__type__) vector(1)', '1'],
])('%s records %j', (expr, expected) => {
  const group = planOf(fileOf({ record: 'r', expr }));
  const [outcome = ''] = evaluate(group, fill(group, SERIES), 6 * MINUTE);
  const results =
    typeof outcome === 'string' ? [outcome] : [...outcome].map(([key, value]) => key + formatValue(value));
  expect(results.join().replaceAll('\xff', ' ')).toBe(expected);
});

test.each([
  [{ record: 'r', metadata: { help: 'Targets.', type: 'gauge', unit: 'targets' } }, undefined],
  [{ record: 'r', metadata: { type: 'meter' } }, 'invalid metric type "meter" in recording rule'],
  [{ alert: 'A', metadata: {} }, "invalid field 'metadata' in alerting rule"],
])('the rule %j has the problem %s', (rule, problem) => {
  const file = readRuleFile(fileOf({ ...rule, expr: 'up' }), 'f', { intervalMs: MINUTE, queryOffsetMs: 0 });
  expect(file.ok ? undefined : file.problems[0]?.message.replace(/^.*?: /u, '')).toBe(problem);
});

test('rules that cannot be parsed can be refused with their readers, and leave the others of the file alone', () => {
  const text = fileOf(
    { record: 'newer', expr: 'up shiftleft 2' },
    { alert: 'Reader', expr: 'absent(newer)' },
    { alert: 'Templated', expr: 'up', annotations: { summary: '{{ query "up" | newer }}' } },
    { record: 'plain', expr: 'up' },
  );
  const file = readRuleFile(text, 'f', {
    intervalMs: MINUTE,
    queryOffsetMs: 0,
    withAlerting: true,
    keepsUnparsed: true,
  });
  const { groups, refused } = planGroups(file.ok ? file.groups : [], { maxWindowMs: 60 * MINUTE });
  expect(groups.flatMap(({ rules }) => rules.map(({ rule }) => rule.record))).toEqual(['plain']);
  expect(refused.map(({ refusal }) => refusal.reason)).toEqual([
    expect.stringContaining('1:4: parse error: unexpected identifier "shiftleft"'),
    expect.stringContaining('reads "newer"'),
    expect.stringContaining('function "newer" not defined'),
  ]);
});
