import { describe, expect, test } from '@jest/globals';
import { parseExpression } from '@tandem/prometheus/promql';

import { groupNameOf, planGroups, type RuleGroup } from '../../src/engine/index.ts';

const MINUTE = 60_000;

function groupOf(name: string, rules: Readonly<Record<string, string>>, more: Partial<RuleGroup> = {}): RuleGroup {
  const times = { intervalMs: MINUTE, evaluationOffsetMs: 0, queryOffsetMs: 0 };
  return {
    ...{ name, file: 'f', ...times, limit: 0 },
    rules: Object.entries(rules).map(([record, text]) => {
      const parsed = parseExpression(text);
      if (!parsed.ok) throw new Error(parsed.problem.message);
      return { record, text, line: 1, expression: parsed.value, labels: [] };
    }),
    ...more,
  };
}

const plan = (...groups: readonly RuleGroup[]): ReturnType<typeof planGroups> =>
  planGroups(groups, { maxWindowMs: 10 * MINUTE });
const refusals = (...groups: readonly RuleGroup[]): readonly string[] =>
  plan(...groups).refused.map(({ rule, refusal }) => `${rule.record}: ${refusal.reason}`);

describe('the identity of a group', () => {
  const reader = groupOf('reader', { share: 'first:sum / 2' });
  const idOf = (...groups: readonly RuleGroup[]): string | undefined => plan(...groups).groups.at(-1)?.id;
  const before = idOf(groupOf('first', { 'first:sum': 'sum(x)' }), reader);

  test('changes with the rules it reads, but not with other rules', () => {
    expect(idOf(groupOf('first', { 'first:sum': 'sum(x) * 2' }), reader)).not.toBe(before);
    expect(idOf(groupOf('first', { 'first:sum': 'sum(x)', other: 'max(x)' }), reader)).toBe(before);
  });

  test('changes with the evaluation offset, while the name stays the same', () => {
    const first = groupOf('first', { 'first:sum': 'sum(x)' }, { evaluationOffsetMs: 1 });
    const late = idOf(first, { ...reader, evaluationOffsetMs: 1 });
    expect(late).not.toBe(before);
    expect([before, late].map((id = '') => groupNameOf(id))).toEqual(['f;reader', 'f;reader']);
  });
});

describe('the history of recorded metrics', () => {
  const sum = groupOf('first', { 'x:sum': 'sum(x)', 'x:max': 'max_over_time(x:sum[3m])' });

  test('adds up along a chain of rules', () => {
    const second = groupOf('second', { 'x:min': 'min_over_time(x:max[4m] offset 1m)' });
    expect(plan(sum, second).groups.map(({ historyMs }) => historyMs)).toEqual([3 * MINUTE, 8 * MINUTE]);
  });

  test('is unavailable from later rules, from other schedules and beyond the maximum window', () => {
    const behind = groupOf('behind', { early: 'max_over_time(x:late[5m])', 'x:late': 'sum(x)' });
    expect(refusals(behind)).toEqual([expect.stringContaining('early: "x:late" is recorded by a later rule')]);
    const slow = groupOf('slow', { slow: 'max_over_time(x:sum[5m])' }, { intervalMs: 2 * MINUTE });
    expect(refusals(sum, slow)).toEqual([
      expect.stringContaining('slow: "x:sum" is recorded by group "first" every 1m, and read every 2m'),
    ]);
    const long = groupOf('long', { long: 'max_over_time(x:sum[11m])' });
    expect(refusals(sum, long)).toEqual([
      'long: needs 11m of samples, but the longest window is 10m: set rollup.max_window to 11m (--max-window=11m for tandem check)',
    ]);
  });
});

describe('which rules a selector reads', () => {
  const reader = groupOf('a', {
    errors: 'sum by (job) (x{job="a"})',
    burn: 'errors{job="a"} / 0.001',
    worst: 'max_over_time(errors{job="a"}[5m])',
  });

  test.each([
    ['sum by (job) (rate(x{job="b"}[5m]))', 0],
    ['1 - sum without (pod) (x{job="b"})', 0],
    ['histogram_quantile(0.9, sum by (job, le) (x{job="b"}))', 0],
    ['clamp_max(y / on (job) x{job="b"}, 1)', 0],
    ['y / on (pod) group_left x{job="b"}', 2],
    ['sum by (job) (x)', 2],
    ['x{job="b"} or y', 2],
    ['y unless x{job="b"}', 2],
    ['label_replace(x{job="b"}, "job", "a", "", "")', 2],
  ])('a later rule with the same name, %s, blocks %i rules', (text, count) => {
    expect(refusals(reader, groupOf('b', { errors: text }))).toHaveLength(count);
  });

  test('the labels of a rule tell two SLOs apart', () => {
    const other = groupOf('b', { errors: 'sum(x)' });
    const rules = other.rules.map((rule) => ({ ...rule, labels: [{ name: 'job', value: 'b' }] }));
    expect(refusals(reader, { ...other, rules })).toEqual([]);
  });

  test('a rule that reads itself is rejected with that reason', () => {
    expect(refusals(groupOf('a', { x: 'sum(x)' }))).toEqual([expect.stringContaining('which it records itself')]);
  });
});
