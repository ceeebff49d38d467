import { describe, expect, test } from '@jest/globals';
import { parseExpression } from '@tandem/promql/syntax';
import { planGroups, type RuleGroup } from '@tandem/rules/planning';

import { SourceEvaluator } from '../../src/schedule/source-evaluator.ts';

const MINUTE = 60_000;

function groupOf(name: string, text: string, queryOffsetMs: number): RuleGroup {
  const parsed = parseExpression(text);
  if (!parsed.ok) throw new Error(parsed.problem.message);
  const rule = { record: name, text, line: 1, expression: parsed.value, labels: [] };
  return { name, file: 'f', intervalMs: MINUTE, evaluationOffsetMs: 0, queryOffsetMs, limit: 0, rules: [rule] };
}

describe('a source', () => {
  test('keeps the samples of a group with a query offset while other groups advance', () => {
    const groups = [groupOf('now', 'sum(x)', 0), groupOf('later', 'count_over_time(x[10m])', 8 * MINUTE)];
    const evaluator = new SourceEvaluator(planGroups(groups, { maxWindowMs: 20 * MINUTE }).groups, {
      watermarkMs: 10 * MINUTE,
      recorded: new Map(),
    });
    const stage = evaluator.windows.stageOf('t');
    const series = stage.open(1, 1, [{ name: '__name__', value: 'x' }]);
    const counts: (number | undefined)[] = [];
    for (let minute = 1; minute <= 30; minute++) {
      stage.add(series, minute * MINUTE, minute);
      if (minute <= 10) continue;
      for (const { group, timeMs, run } of evaluator.advance(minute * MINUTE)) {
        const [partials] = run().tenants.get('t')?.get(0) ?? [];
        if (group.group.name === 'later' && timeMs >= 10 * MINUTE) counts.push(partials?.partial.numbers[1]);
      }
    }
    expect(counts).toHaveLength(13);
    expect(new Set(counts)).toEqual(new Set([10]));
    expect(evaluator.reachMs).toBe(19 * MINUTE);
  });

  const summing = (): SourceEvaluator =>
    new SourceEvaluator(planGroups([groupOf('sum', 'sum(x)', 0)], { maxWindowMs: 20 * MINUTE }).groups, {
      watermarkMs: 0,
      recorded: new Map(),
    });
  const send = (evaluator: SourceEvaluator, tenant: string): object => {
    const stage = evaluator.windows.stageOf(tenant);
    stage.markSeen(MINUTE, MINUTE);
    stage.add(stage.open(1, 1, [{ name: '__name__', value: 'x' }]), MINUTE, 1);
    return stage;
  };

  test('forgets a tenant once no rule looks at its samples', () => {
    const evaluator = summing();
    const stage = send(evaluator, 't');
    const tenantsAt = (timeMs: number): unknown =>
      Array.from(evaluator.advance(timeMs), ({ run }) => run().tenants.size).at(-1);
    expect(tenantsAt(3 * MINUTE)).toBe(1);
    expect(evaluator.windows.stageOf('t')).toBe(stage);
    expect(tenantsAt(10 * MINUTE)).toBe(0);
    expect(evaluator.windows.stageOf('t')).not.toBe(stage);
  });

  test('allocates little memory for a tenant with one series', () => {
    const evaluator = summing();
    const before = process.memoryUsage().arrayBuffers;
    for (let tenant = 0; tenant < 1000; tenant++) send(evaluator, String(tenant));
    expect((process.memoryUsage().arrayBuffers - before) / evaluator.windows.series).toBeLessThan(8000);
  });
});
