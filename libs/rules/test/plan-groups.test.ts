import { describe, expect, test } from '@jest/globals';
import { NO_LABELS, WITHOUT_NAME } from '@tandem/promql';
import { parseExpression } from '@tandem/promql/syntax';

import { planGroups } from '../src/plan/plan-groups.ts';
import { groupNameOf } from '../src/plan/planned-group.ts';
import type { RuleGroup } from '../src/plan/rule.ts';

const MINUTE = 60_000;

function groupOf(name: string, rules: Readonly<Record<string, string>>, more: Partial<RuleGroup> = {}): RuleGroup {
  const times = { intervalMs: MINUTE, evaluationOffsetMs: 0, queryOffsetMs: 0 };
  return {
    name,
    file: 'f',
    ...times,
    limit: 0,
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

  test('is the one that logs have stored, unless the group uses the history', () => {
    const settings = { intervalMs: 30_000, evaluationOffsetMs: 7, queryOffsetMs: 5, limit: 9 };
    const set = groupOf('set', { d: 'max(y offset 1m)' }, settings);
    const { groups } = plan(
      groupOf('plain', { a: 'sum by (job) (rate(x[5m]))', b: 'a * 2' }),
      groupOf('reader', { c: 'b / a' }),
      { ...set, rules: set.rules.map((rule) => ({ ...rule, labels: [{ name: 'team', value: 'a' }] })) },
    );
    // The planner of commit 3a42f4e computed these.
    expect(groups.map(({ id }) => id)).toEqual([
      'f;plain;241d24177909c506',
      'f;reader;308fc48dd7e43495',
      'f;set;cbc0e221b67dc10a',
    ]);
  });

  test('changes with the evaluation offset, while the name stays the same', () => {
    const first = groupOf('first', { 'first:sum': 'sum(x)' }, { evaluationOffsetMs: 1 });
    const late = idOf(first, { ...reader, evaluationOffsetMs: 1 });
    expect(late).not.toBe(before);
    expect([before, late].map((id = '') => groupNameOf(id))).toEqual(['f;reader', 'f;reader']);
  });
});

/** The rules that read recorded series from the history, instead of inlining their rules. */
const historyReaders = (...groups: readonly RuleGroup[]): readonly string[] =>
  plan(...groups).groups.flatMap(({ rules }) =>
    rules.filter(({ historyLeaves = [] }) => historyLeaves.length > 0).map(({ rule }) => rule.record),
  );

describe('the history of recorded metrics', () => {
  const sum = groupOf('first', { 'x:sum': 'sum by (job) (x)' });
  const doubling = Object.fromEntries(Array.from({ length: 15 }, (_, n) => [`r${n + 1}`, `r${n} + r${n}`]));

  test.each<readonly [string, readonly RuleGroup[], readonly string[]]>([
    ['for rules whose expressions would grow exponentially', [groupOf('b', doubling)], ['r15']],
    ['not for an earlier rule', [sum, groupOf('b', { y: 'x:sum' })], []],
    ['for a range', [sum, groupOf('b', { y: 'rate(x:sum[5m])' })], ['y']],
    ['for a later rule', [groupOf('b', { y: 'x:sum' }), sum], ['y']],
    ['for the rule itself', [groupOf('b', { y: 'y + 1' })], ['y']],
    ['for another interval', [sum, groupOf('b', { y: 'x:sum' }, { intervalMs: 2 * MINUTE })], ['y']],
    ['for a longer query offset', [{ ...sum, queryOffsetMs: 7 }, groupOf('b', { y: 'x:sum' })], ['y']],
    ['not for a shorter one', [sum, groupOf('b', { y: 'x:sum' }, { queryOffsetMs: 7 })], []],
    ['for a rule that reads it too', [sum, groupOf('b', { y: 'x:sum offset 1m', z: 'y' })], ['y', 'z']],
    ['for a subquery', [groupOf('b', { y: 'max_over_time(x[5m:])' })], ['y']],
  ])('is read %s', (_, groups, readers) => {
    expect([refusals(...groups), historyReaders(...groups)]).toEqual([[], readers]);
  });

  test('moves the rules that it holds to the primary partition, under a new id', () => {
    const [alone] = plan(sum).groups;
    const [read] = plan(sum, groupOf('b', { y: 'rate(x:sum[5m])' })).groups;
    expect([alone, read].map((group) => group?.leaves[0]?.partitionBy)).toEqual([WITHOUT_NAME, NO_LABELS]);
    expect(read?.id).not.toBe(alone?.id);
  });

  test('leaves each group its own query offset', () => {
    const reader = groupOf('b', { y: 'rate(x:sum[5m])' }, { queryOffsetMs: 7 });
    const { groups } = plan(sum, reader, groupOf('c', { z: 'sum(x)' }));
    expect(groups.map(({ group }) => group.queryOffsetMs)).toEqual([0, 7, 0]);
  });

  test('makes a subquery wait for the slower group that it reads, and so the readers of its results', () => {
    const slow = groupOf('a', { 'x:sum': 'sum(x)' }, { queryOffsetMs: 7 });
    const steps = groupOf('b', { y: 'max_over_time(x:sum[5m:])' });
    const { groups } = plan(slow, steps, groupOf('c', { z: 'y' }), groupOf('d', { w: 'x:sum' }));
    expect(groups.map(({ group }) => group.queryOffsetMs)).toEqual([7, 7, 7, 0]);
  });

  test('keeps the steps of equal subqueries apart if their groups wait for different times', () => {
    const groups = [0, 0, 7].map((queryOffsetMs, at) =>
      groupOf(`g${at}`, { [`y${at}`]: 'max_over_time(x[5m:])' }, { queryOffsetMs }),
    );
    const [first, second, slow] = plan(...groups).groups.map(({ rules }) => rules[0]?.subqueries?.[0]?.rule.record);
    expect([second === first, slow === first]).toEqual([true, false]);
  });
});

describe('a refused rule', () => {
  test.each([
    [
      'quantile_over_time(0.9, x[30d])',
      'limited to 2d2h at one sample every 15s: shorten the range, or use the subquery [30d:4m]',
    ],
    ['x offset -1m', 'remove it'],
    ['rate(x[5m] @ 100)', 'use an offset'],
    ['max_over_time(x[5m:10ms])', 'must be 1s or longer'],
    ['max_over_time(y[5m:1m])', 'use a plain range, or record under another name'],
    ['sum(mad_over_time(x[5m]))', 'mad_over_time() is experimental'],
    ['limitk(1, x)', 'limitk() is experimental'],
    ['max_over_time(info(x, {a=~".*"})[5m:])', 'info() is experimental'],
    ['x * max_of(1, step())', 'max_of() is experimental'],
    ['irate(x[5m] anchored)', 'the modifier "anchored" works only with rate, increase'],
    ['rate(x[5m] smoothed)', 'looks ahead of the evaluation: use "anchored"'],
    ['x + on (a) fill_left (0) fill_right (-1) z', 'the modifier "fill_left" is experimental'],
    ['rate(x[step()])', 'step() and range() are 0 in a rule'],
    ['max_over_time(x[5m:1m - 1m])', 'must be greater than 0'],
    ['x offset (1m / (1 - 1))', 'correct its arithmetic'],
    ['1 </ 2', 'put a vector on its left'],
    [String.raw`label_join(x, "\xff", "", "a")`, 'name the label to set'],
    ['count_values("", x)', 'name the label to set'],
  ])('is told what to do: %s', (text, remedy) => {
    expect(refusals(groupOf('a', { y: text }))).toEqual([expect.stringContaining(remedy)]);
  });

  test('takes its readers along, whatever their order', () => {
    const group = groupOf('a', { first: 'second', second: 'rate(third[5m])', third: 'x offset -1m' });
    expect(refusals(group).map((reason) => reason.slice(0, 22))).toEqual([
      'first: reads "second",',
      'second: reads "third",',
      'third: a negative offs',
    ]);
  });
});

describe('which rules a selector reads', () => {
  const reader = groupOf('a', {
    errors: 'sum by (job) (x{job="a"})',
    burn: 'errors{job="a"} / 0.001',
  });

  test.each([
    ['sum by (job) (rate(x{job="b"}[5m]))', 0],
    ['1 - sum without (pod) (x{job="b"})', 0],
    ['histogram_quantile(0.9, sum by (job, le) (x{job="b"}))', 0],
    ['clamp_max(y / on (job) x{job="b"}, 1)', 0],
    ['y / on (pod) group_left x{job="b"}', 1],
    ['sum by (job) (x)', 1],
    ['x{job="b"} or y', 1],
    ['y unless x{job="b"}', 1],
    ['label_replace(x{job="b"}, "job", "a", "", "")', 1],
  ])('with a later rule of the same name, %s, %i rules read the history', (text, count) => {
    expect(historyReaders(reader, groupOf('b', { errors: text }))).toHaveLength(count);
  });

  test('the labels of a rule tell two SLOs apart', () => {
    const other = groupOf('b', { errors: 'sum(x)' });
    const rules = other.rules.map((rule) => ({ ...rule, labels: [{ name: 'job', value: 'b' }] }));
    expect(historyReaders(reader, { ...other, rules })).toEqual([]);
  });
});
