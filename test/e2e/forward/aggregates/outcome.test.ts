import { describe, expect, test } from '@jest/globals';

import type { Answers } from './ask.ts';
import { judgeAggregates } from './outcome.ts';
import type { View } from './questions.ts';
import type { Run } from './run.ts';
import { SHORT_TOLERANCES } from './short-plan.ts';

const RAW: Answers = { 1000: { a: 100 }, 3000: { a: 100 } };

function runWith(live: Answers, more: { replayed?: Answers; raw?: Answers; view?: View } = {}): Run {
  const { replayed = live, raw = RAW, view = 'exact' } = more;
  const question = {
    topic: 'rate',
    view,
    windowMs: 0,
    span: { fromMs: 0, toMs: 4000 },
    stepMs: 1000,
    text: 'query',
    lagMs: 0,
  };
  return {
    phases: [
      { name: 'steady', fromMs: 0, toMs: 2000 },
      { name: 'failover', fromMs: 2000, toMs: 4000 },
    ],
    asked: [{ question, raw, replayed, reduced: { Tandem: live, vmagent: {} } }],
    series: { raw: 10, aggregates: 1, rawInReduced: 0, rawInReplayed: 0 },
    saved: { announced: 104, actual: 100 },
    rejects: [],
    misfits: 0,
    usage: {},
  };
}

function judged(run: Run): readonly string[] {
  return judgeAggregates(run, { exact: 0.01 }).findings;
}

describe('the judge of aggregates', () => {
  test('accepts answers within the tolerance, whatever other programs answer', () => {
    expect(judged(runWith({ ...RAW, 3000: { a: 100.9 } }))).toEqual([]);
  });

  test.each([
    ['too large', { a: 102 }, 'a is 102 for 100'],
    ['too small', { a: 98 }, 'a is 98 for 100'],
    ['not a number', { a: NaN }, 'a is NaN for 100'],
    ['missing', {}, 'a is missing for 100'],
    ['one too many', { a: 100, b: 1 }, 'b is 1 for nothing'],
  ])('names the phase of an answer that is %s', (_, answer, where) => {
    expect(judged(runWith({ ...RAW, 3000: answer }))).toEqual([`failover: query: ${where} after 1 s`]);
  });

  test('allows a replay no difference, even in a view without a tolerance', () => {
    const run = runWith({ ...RAW, 1000: { a: 150 } }, { view: 'any time', replayed: { ...RAW, 1000: { a: 150.01 } } });
    expect(judged(run)).toEqual(['replay of steady: query: a is 150.01 for 150 after 1 s']);
  });

  test('does not take two empty answers for agreement', () => {
    expect(judged(runWith({}, { raw: {} }))).toEqual(['the raw store has no answer to query']);
  });

  test('reports savings that are not the announced ones', () => {
    expect(judged({ ...runWith(RAW), saved: { announced: 94, actual: 100 } })).toEqual([
      'tandem savings announced 94 fewer series, but the store has 100 fewer',
    ]);
  });

  test('reports raw series, rejects and metrics that do not fit', () => {
    const good = runWith(RAW);
    const series = { ...good.series, rawInReduced: 2, rawInReplayed: 3 };
    expect(judged({ ...good, series, rejects: ['0-1'], misfits: 1 })).toEqual([
      'the reduced store got 2 raw series',
      'the replay sent 3 raw series',
      'rejects has ["0-1"]',
      'Tandem sends 1 metrics raw',
    ]);
  });
});

describe("with the gate's tolerances, the judge of aggregates", () => {
  const always = (a: number): Answers =>
    Object.fromEntries(Array.from({ length: 40 }, (_, at) => [100 * (at + 1), { a }]));
  const raw = always(100);

  test.each<[string, View, Answers, string]>([
    ['a steady rate that is 5 % too high', 'exact', always(105), 'steadily 5.0% too high'],
    ['a steady gauge that is 5 % too low', 'changes', always(95), 'steadily 5.0% too low'],
    ['a total that is 5 % off', 'whole run', { ...raw, 4000: { a: 105 } }, 'a is 105 for 100'],
    ['a doubled series', 'exact', { ...raw, 3000: { a: 200 } }, 'a is 200 for 100'],
    ['a lost answer', 'exact', { ...raw, 3000: {} }, 'a is missing'],
    ['a lost answer', 'any time', { ...raw, 3000: {} }, 'a is missing'],
  ])('finds %s in the view "%s"', (_, view, live, finding) => {
    const { findings } = judgeAggregates(runWith(live, { raw, view }), SHORT_TOLERANCES);
    expect(findings).toEqual([expect.stringContaining(finding)]);
  });

  test('counts a single answer that is far off', () => {
    const { findings, excuses } = judgeAggregates(runWith({ ...raw, 3000: { a: 130 } }, { raw }), SHORT_TOLERANCES);
    expect(findings).toEqual([]);
    expect(excuses.lines).toEqual(['1 × a single answer over 3% off in the view "exact"']);
  });
});
