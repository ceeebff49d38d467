import { describe, expect, test } from '@jest/globals';
import { parseExpression } from '@tandem/prometheus/promql';

import { planGroups, type RuleGroup, SourceEvaluator } from '../../src/engine/index.ts';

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
      recordedMs: new Map(),
    });
    const stage = evaluator.stageOf('t');
    const series = stage.open(1, 1, [{ name: '__name__', value: 'x' }]);
    const counts: (number | undefined)[] = [];
    for (let minute = 1; minute <= 30; minute++) {
      stage.add(series, minute * MINUTE, minute);
      if (minute <= 10) continue;
      for (const { group, timeMs, tenants } of evaluator.advance(minute * MINUTE)) {
        const [partials] = tenants.get('t')?.get(0) ?? [];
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
      recordedMs: new Map(),
    });
  const send = (evaluator: SourceEvaluator, tenant: string): object => {
    const stage = evaluator.stageOf(tenant);
    stage.markSeen(MINUTE, MINUTE);
    stage.add(stage.open(1, 1, [{ name: '__name__', value: 'x' }]), MINUTE, 1);
    return stage;
  };

  test('forgets a tenant once no rule looks at its samples', () => {
    const evaluator = summing();
    const stage = send(evaluator, 't');
    expect([...evaluator.advance(3 * MINUTE)].at(-1)?.tenants.size).toBe(1);
    expect(evaluator.stageOf('t')).toBe(stage);
    expect([...evaluator.advance(10 * MINUTE)].at(-1)?.tenants.size).toBe(0);
    expect(evaluator.stageOf('t')).not.toBe(stage);
  });

  test('allocates little memory for a tenant with one series', () => {
    const evaluator = summing();
    const before = process.memoryUsage().arrayBuffers;
    for (let tenant = 0; tenant < 1000; tenant++) send(evaluator, String(tenant));
    expect((process.memoryUsage().arrayBuffers - before) / evaluator.series).toBeLessThan(8000);
  });
});
