import { describe, expect, it } from '@jest/globals';
import type { RuleList } from '@tandem/api/rules';
import { rulePacker, unpackRules } from '@tandem/rollup/setup';
import { combineGroups, type GroupReport, type RuleReport } from '@tandem/rollup/status';

import { listRules } from '../src/console/rule-list.ts';

function rule(
  name: string,
  query = 'sum(up)',
  changes: Partial<Extract<RuleReport, { type: 'recording' }>> = {},
): RuleReport {
  return { type: 'recording', name, query, labels: {}, health: 'ok', seriesIn: 10, seriesOut: 1, ...changes };
}

function group(rules: readonly RuleReport[], evaluatedMs?: number): GroupReport {
  const evaluation = evaluatedMs === undefined ? {} : { lastEvaluation: new Date(evaluatedMs).toISOString() };
  return {
    name: 'g',
    file: '/rules.yml',
    source: 'rules',
    interval: 60,
    queryOffset: 0,
    limit: 0,
    rules,
    ...evaluation,
  };
}

const many = (count: number): RuleReport[] => Array.from({ length: count }, (_, index) => rule(`r${index}`));

describe('the reports of several instances', () => {
  it('add up, with the worst health and the oldest evaluation in any order', () => {
    const reports = [
      group([rule('a')], 120_000),
      group([rule('a', undefined, { health: 'err', lastError: 'clash' })], 60_000),
      group([rule('a', undefined, { health: 'unknown', seriesOut: 0 })]),
    ];
    const sum = rule('a', undefined, { health: 'err', lastError: 'clash', seriesIn: 30, seriesOut: 2 });
    for (const order of [reports, reports.toReversed()]) expect(combineGroups(order)).toEqual([group([sum], 60_000)]);
  });

  it('say until when a new rule lacks samples, which only one of them knows', () => {
    const reports = [
      group([rule('a')], 0),
      group([rule('a', undefined, { incompleteUntil: '1970-01-01T00:01:00Z' })], 0),
    ];
    const watermarks = { watermark_delay: 0, watermark_patience: 0 };
    for (const order of [reports, reports.toReversed()]) {
      const { rules } = listRules(
        { groups: combineGroups(order), problem: null },
        new URLSearchParams(),
        watermarks,
        0,
      );
      expect(rules).toMatchObject([{ incompleteUntilMs: 60_000 }]);
    }
  });

  it('stay apart while they have different versions of a group', () => {
    expect(combineGroups([group([rule('a')]), group([rule('a', 'max(up)')])])).toHaveLength(2);
  });

  it('carry many rules less often than every report', async () => {
    let nowMs = 0;
    const pack = rulePacker(
      () => [group(many(200), nowMs)],
      () => nowMs,
    );
    const first = await pack();
    nowMs = 9000;
    expect(await pack()).toBe(first);
    nowMs = 10_000;
    expect(unpackRules(await pack())).toEqual([group(many(200), 10_000)]);
  });
});

describe('the list of rules', () => {
  const list = (rules: readonly RuleReport[], query: string, nowMs = 0): RuleList => {
    const watermarks = { watermark_delay: 70_000, watermark_patience: 120_000 };
    return listRules({ groups: [group(rules, 0)], problem: null }, new URLSearchParams(query), watermarks, nowMs);
  };

  it('calls a rule late only when even a silent cluster cannot explain the wait', () => {
    expect([250_000, 300_000].map((nowMs) => list(many(1), '', nowMs).rules[0]?.state)).toEqual(['ok', 'late']);
  });

  it.each([
    ['page=2', 'r50'],
    ['page=9', 'r100'],
    ['page=x', 'r0'],
    ['page=3&filter=R11', 'r11'],
  ])('begins %s with %s', (query, name) => {
    expect(list(many(120), query).rules[0]?.name).toBe(name);
  });

  it('refuses an unknown state', () => {
    expect(() => list([], 'state=constructor')).toThrow('the state must be one of');
  });
});
