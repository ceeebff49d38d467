import { describe, expect, test } from '@jest/globals';
import { parseExpression } from '@tandem/promql/syntax';
import { FEDERATED_KIND, isBody, isFederated } from '@tandem/records';
import { evaluateRules, type RuleOutcome, SourceStage, UNSELECTED } from '@tandem/rules/evaluate';
import { planGroups, type RuleGroup } from '@tandem/rules/planning';

import { encodeRecorded } from '../../src/records/rollups.ts';

const LIMIT = 2;

function groupOf(text: string): RuleGroup {
  const parsed = parseExpression(text);
  if (!parsed.ok) throw new Error(parsed.problem.message);
  const rule = { record: '', text, line: 1, expression: parsed.value, labels: [] };
  const times = { intervalMs: 60_000, evaluationOffsetMs: 0, queryOffsetMs: 0 };
  return { name: text, file: 'match', ...times, limit: LIMIT, rules: [rule] };
}

/** Evaluates a raw series selector over the given number of `up` instances. */
function select(instances: number): RuleOutcome | undefined {
  const [group] = planGroups([groupOf('up{job="node"}')], { maxWindowMs: 600_000 }).groups;
  if (group === undefined) return undefined;
  const source = new SourceStage(group.leaves);
  for (let instance = 0; instance < instances; instance++) {
    const labels = ['up', `i${instance}`, 'node'].map((value, at) => ({
      name: ['__name__', 'instance', 'job'][at] ?? '',
      value,
    }));
    source.add(source.open(instance, instance, labels), 30_000, instance);
  }
  const partials = group.leaves.map((leaf) => source.evaluate(60_000, leaf));
  const [outcome] = evaluateRules(group, new Map(partials.entries()), { timeMs: 60_000, isPrimary: true }).outcomes;
  return outcome;
}

describe('raw series for /federate', () => {
  test('keep their names', () => {
    expect(select(1)).toMatchObject({
      ok: true,
      elements: [{ labels: [{ value: 'up' }, { value: 'i0' }, { value: 'node' }], value: 0 }],
    });
  });

  test('are all dropped if a selector exceeds its limit', () => {
    expect(select(LIMIT + 1)).toEqual({ ok: false, problem: 'exceeded limit of 2 with 3 series' });
  });

  test('include sent series of a recorded name, and leave the rules where they are', () => {
    const sum = groupOf('sum by (job) (up)');
    const rules = { ...sum, file: 'rules', limit: 0, rules: sum.rules.map((rule) => ({ ...rule, record: 'up:sum' })) };
    const plan = (...groups: readonly RuleGroup[]) => planGroups(groups, { maxWindowMs: 600_000 }).groups;
    const [recording, raw] = plan(rules, groupOf('{job="node"}'));
    expect([recording?.id, raw?.historyLeaves]).toEqual([plan(rules)[0]?.id, []]);
    expect(raw?.leaves.map(({ aggregation }) => aggregation)).toEqual([undefined]);
    const source = new SourceStage(raw?.leaves ?? []);
    const isSelected = (metric: string, id: number): boolean => {
      const labels = Object.entries({ __name__: metric, job: 'node' }).map(([name, value]) => ({ name, value }));
      return source.open(id, id, labels) !== UNSELECTED;
    };
    expect(['up', 'up:sum'].map(isSelected)).toEqual([true, true]);
  });

  test('are not forwarded', () => {
    const recorded = { tenant: 't', timeMs: 1, elements: [{ labels: [], value: 1 }], ended: [] };
    const address = { group: 'g', topic: 'rollups', partition: 0 };
    const headers = [true, false].map(
      (federatedOnly) =>
        encodeRecorded(recorded, { ...address, kind: federatedOnly ? FEDERATED_KIND : undefined })[0]?.headers ?? {},
    );
    expect(headers.map(isBody)).toEqual([false, true]);
    expect(headers.map(isFederated)).toEqual([true, true]);
  });
});
