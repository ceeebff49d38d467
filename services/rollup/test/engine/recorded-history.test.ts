import { expect, test } from '@jest/globals';
import { parseExpression } from '@tandem/prometheus/promql';

import { planGroups, RecordedHistory, type RecordedWindow, type RecordingRule } from '../../src/engine/index.ts';
import { type Element, EvaluationError } from '../../src/engine/value.ts';

const MINUTE = 60_000;

function ruleOf(record: string, text: string): RecordingRule {
  const parsed = parseExpression(text);
  if (!parsed.ok) throw new Error(parsed.problem.message);
  return { record, text, line: 1, expression: parsed.value, labels: [] };
}

const elementOf = (job: string): Element => ({
  labels: [
    { name: '__name__', value: 'x:sum' },
    { name: 'job', value: job },
  ],
  value: 1,
});

test('the history is correct after a rule has failed for longer than the window', () => {
  const rules = [ruleOf('x:sum', 'sum by (job) (x)'), ruleOf('x:count', 'count_over_time(x:sum[2m])')];
  const times = { intervalMs: MINUTE, evaluationOffsetMs: 0, queryOffsetMs: 0 };
  const [window] =
    planGroups([{ name: 'g', file: 'f', ...times, limit: 0, rules }], { maxWindowMs: 10 * MINUTE }).groups[0]
      ?.windows ?? [];
  if (window === undefined) throw new Error('nothing is looked back at');
  const [leaf] = window.leaves.values();
  let jobs: readonly string[] | undefined;
  const program: RecordedWindow['program'] = () => {
    if (jobs === undefined) throw new EvaluationError('series collide');
    return jobs.map(elementOf);
  };
  const history = new RecordedHistory([{ ...window, program }]);
  const counts = [['a', 'b'], undefined, undefined, undefined, undefined, ['c', 'a'], ['a']].map((recorded, index) => {
    jobs = recorded;
    const timeMs = (index + 1) * MINUTE;
    history.add({
      timeMs,
      isHome: true,
      elementsOf: () => [],
      partialsOf: () => [],
      last: { series: new Map(), isNow: false },
    });
    const partials = leaf === undefined ? [] : (history.evaluate(leaf, timeMs) ?? []);
    return partials.map(({ labels, partial }) => `${labels[0]?.value ?? ''} ${partial.numbers[1] ?? ''}`).join();
  });
  expect(counts).toEqual(['a 1,b 1', 'a 1,b 1', '', '', '', 'a 1,c 1', 'a 2,c 1']);
});
