import { expect, test } from '@jest/globals';

import { judgeRules } from './judge-rules.ts';
import type { Page } from './pager.ts';
import { SHORT_PLAN, type Way } from './plan.ts';
import type { Recording } from './recordings.ts';
import { periodicAlertsOf, recordingRulesOf } from './rules.ts';

/** This period lasts from second 30 to second 60. */
const PERIOD = 2881;

/** Pages that fire and resolve by turns, at these seconds. */
function pages(way: Way, labels: Page['labels'], seconds: readonly number[]): Page[] {
  return seconds.map((second, at) => ({
    way,
    labels,
    atMs: second * 1000,
    status: at % 2 === 0 ? 'firing' : 'resolved',
  }));
}

function findingsOf(more: readonly Page[], recorded: Recording['recorded'] = { '': 2 }): string {
  const usual = periodicAlertsOf(SHORT_PLAN).flatMap((alertname) =>
    (['tandem', 'plain'] as const).flatMap((way) => pages(way, { alertname, period: `${PERIOD}` }, [33, 63])),
  );
  const recordings = recordingRulesOf(SHORT_PLAN).map(({ record: rule }): Recording => {
    return { way: 'tandem', rule, cluster: '', atMs: 50_000, recorded, computed: { '': 2 } };
  });
  const times = { originMs: 0, beganMs: 10_000, healthyUntilMs: 30_000, endedMs: 120_000 };
  const run = { ...times, plan: SHORT_PLAN, events: [], recordings, pages: [...usual, ...more] };
  return judgeRules(run, true).findings.join('\n');
}

test.each<[string, number[], number[], RegExp]>([
  ['the same pages', [33, 63], [45, 75], /^$/u],
  ['a plain way that flaps', [33, 40, 45, 63], [33, 63], /^$/u],
  ['a late page', [33, 63], [49, 63], /^"firing" .* came 16000 ms after/u],
  ['a lost page', [33, 63], [], /^the plain way's "firing" .* never came/u],
  ['an alert that never ends', [33, 63], [33], /^the plain way's "resolved" .* never came/u],
  ['an alert that ends too soon', [33, 63], [33, 55], /while it still held$/u],
  ['a second page', [33, 63], [33, 61, 62], /^"firing" .* at 62.0 s is one too many$/u],
])('the judge of rules is right about %s', (_, theirs, ours, expected) => {
  const labels = { alertname: 'OwnPeriod', cluster: 'prod', period: `${PERIOD}` };
  expect(findingsOf([...pages('plain', labels, theirs), ...pages('tandem', labels, ours)])).toMatch(expected);
});

test('the judge of rules notices an alert that must never fire, and a value that is wrong or missing', () => {
  expect(findingsOf(pages('tandem', { alertname: 'ClusterGone' }, [40]))).toMatch(/is false$/u);
  expect(findingsOf([], { '': 2.001 })).toMatch(/raw series give/u);
  expect(findingsOf([], {})).toMatch(/raw series give/u);
});
