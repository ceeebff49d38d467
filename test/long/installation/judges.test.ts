import { describe, expect, test } from '@jest/globals';

import { ELECTED_KILLED, TANDEM_KILLED } from '../../chaos/installation/events.ts';
import { APP_CLOCK, appRate } from '../../chaos/installation/questions.ts';
import type { BothAnswers } from '../../chaos/installation/reduced.ts';
import type { Run } from '../../chaos/installation/run.ts';
import { mapValues, soundRun, withAnswers } from '../../chaos/installation/sound-run.ts';
import type { Answer } from '../../harness/judge/answers.ts';
import { judgeFailover } from './failover.ts';
import { judgeReduced } from './judge-reduced.ts';
import { LONG_PLAN } from './plan.ts';

const SOUND: Run = { ...soundRun(LONG_PLAN), events: [{ name: ELECTED_KILLED, fromMs: 150_000, toMs: 190_000 }] };

describe('the judge of the failover', () => {
  const agedBy = (seconds: number): Run =>
    withAnswers(SOUND, APP_CLOCK, 'live', (right) => mapValues(right, (value) => value - seconds));

  test.each<[string, Run, string[]]>([
    ['samples that are 35 s old', agedBy(35), []],
    ['samples that are 36 s old', agedBy(36), ['is over 35 s old']],
    ['a lost rate', withAnswers(SOUND, appRate(LONG_PLAN.windowMs), 'live', () => ({})), ['is empty']],
    ['a run without answers', { ...SOUND, asked: [] }, ['was never asked', 'was never asked']],
  ])('is right about %s', (_, run, expected) => {
    const findings = judgeFailover(run).findings.map(({ text }) => text);
    expect(findings).toEqual(expected.map((text) => expect.stringContaining(text)));
  });
});

describe('the judge of the reduced store', () => {
  const RIGHT = { app: 100 };

  /** The reduced store gives this answer live, from second 300 on. */
  function answering(answer: Answer, forMs = Infinity): Run {
    const question = { query: 'rate', intervalMs: LONG_PLAN.intervalMs, rangeMs: LONG_PLAN.windowMs };
    const afterwards = Array.from({ length: 150 }, (_, step): BothAnswers => {
      return { question, cluster: 'prod', atMs: 200_000 + step * LONG_PLAN.askEveryMs, raw: RIGHT, reduced: RIGHT };
    });
    const isDamaged = ({ atMs }: BothAnswers): boolean => atMs >= 300_000 && atMs < 300_000 + forMs;
    const live = afterwards.map((each) => (isDamaged(each) ? { ...each, reduced: answer } : each));
    return { ...SOUND, reduced: { live, afterwards } };
  }

  const slowStart = [{ name: TANDEM_KILLED, fromMs: 300_000, toMs: 400_000 }];

  test.each<[string, Run, string[]]>([
    ['a rate that is 1 % off', answering({ app: 101 }), []],
    ['a steady rate that is 5 % off', answering({ app: 95 }), ['5.0% too low']],
    ['a doubled series', answering({ app: 200 }, 30_000), ['is 200']],
    ['a lost series', answering({}, 30_000), ['is missing']],
    ['a Tandem that is slow to start', { ...answering({}, 100_000), events: slowStart }, ['is missing']],
    ['a run without answers', SOUND, ['no answer was judged live', 'no answer was judged afterwards']],
  ])('is right about %s', (_, run, expected) => {
    expect(judgeReduced(run).findings).toEqual(expected.map((text) => expect.stringContaining(text)));
  });

  test.each([
    [90, 0],
    [70, 1],
  ])('judges %i where the raw store has 100, of which 20 are doubles', (app, found) => {
    const { live, afterwards } = answering({ app }, 60_000).reduced;
    const doubled = live.map((each) => ({ ...each, question: { ...each.question, withoutDoubles: { app: 80 } } }));
    expect(judgeReduced({ ...SOUND, reduced: { live: doubled, afterwards } }).findings).toHaveLength(found);
  });

  test('counts the answers of one aggregate that went without a late pod', () => {
    const { findings, excuses } = judgeReduced(answering({ app: 50 }, 14_000));
    expect(findings).toEqual([]);
    expect(excuses.lines).toEqual(['7 × an answer that is wrong for one aggregate']);
  });
});
