import { describe, expect, test } from '@jest/globals';

import { ELECTED_KILLED } from './events.ts';
import { judgeWarnings } from './judge-warnings.ts';
import { SHORT_PLAN } from './plan.ts';
import type { Checkup, ShippedAlert } from './warnings.ts';

const OVERDUE = 'Cluster anonymous/prod has an elected replica that is overdue.';
const MAY_BE_WRONG = 'Rules were evaluated without samples of prod, so their results may be wrong.';

type Seen = Partial<Pick<Checkup, 'problems' | 'alerts'>>;

function alertSince(second: number, state: ShippedAlert['state']): Seen {
  return {
    alerts: [
      { labels: { alertname: 'TandemSenderMisconfigured' }, state, activeAt: new Date(second * 1000).toISOString() },
    ],
  };
}

function findingsAt(second: number, seen: Seen, isTimed = false, plan = SHORT_PLAN): readonly string[] {
  const events = [{ name: ELECTED_KILLED, fromMs: 60_000, toMs: 70_000 }];
  const checkups = [{ fromMs: second * 1000, toMs: second * 1000, problems: [], alerts: [], ...seen }];
  return judgeWarnings({ plan, originMs: 0, events, checkups }, isTimed).findings;
}

describe('the judge of warnings, when the elected replica is down from 60 to 70 s', () => {
  test.each<[string, number, Seen]>([
    ['an overdue replica at the kill', 60, { problems: [OVERDUE] }],
    ['an overdue replica just after it', 90, { problems: [OVERDUE] }],
    ['an alert that has been pending for 59 s', 65, alertSince(6, 'pending')],
  ])('accepts %s', (_, second, seen) => {
    expect(findingsAt(second, seen)).toEqual([]);
  });

  test.each<[string, number, Seen]>([
    ['an overdue replica before the kill', 59, { problems: [OVERDUE] }],
    ['an overdue replica long after it', 91, { problems: [OVERDUE] }],
    ['a doubt about results during the failover', 65, { problems: [MAY_BE_WRONG] }],
    ['an alert that has been pending for a minute', 65, alertSince(5, 'pending')],
    ['an alert that has just fired', 65, alertSince(65, 'firing')],
  ])('finds %s', (_, second, seen) => {
    expect(findingsAt(second, seen)).toHaveLength(1);
  });

  test.each([
    ['rare_clock_seconds', true, 0],
    ['rare_clock_seconds and 1 more', true, 0],
    ['rare_clock_seconds', false, 1],
    ['app_clock_seconds, rare_clock_seconds', true, 1],
  ])(
    'judges the warning that %s is too rare to aggregate (with a reduced store: %s)',
    (names, hasReducedStore, found) => {
      const problems = [
        `Store reduced gets a metric raw if it has samples less often than every two minutes: ${names}.`,
      ];
      expect(findingsAt(65, { problems }, true, { ...SHORT_PLAN, hasReducedStore })).toHaveLength(found);
    },
  );

  test('finds lag only on an idle machine', () => {
    const problems = ['The consumer dedup is up to 18s behind, in 1 of 8 partitions of tandem.samples.'];
    expect(findingsAt(65, { problems })).toEqual([]);
    expect(findingsAt(65, { problems }, true)).toHaveLength(1);
  });
});
