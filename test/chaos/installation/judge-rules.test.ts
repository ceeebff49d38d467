import { describe, expect, test } from '@jest/globals';

import { TANDEM_KILLED } from './events.ts';
import { judgeRules } from './judge-rules.ts';
import type { Page } from './pager.ts';
import { SHORT_PLAN, type Way } from './plan.ts';
import type { Recording } from './recordings.ts';
import { periodicAlertsOf, recordingRulesOf } from './rules.ts';

type Seen = Parameters<typeof judgeRules>[0];

/** This period ends at second 60. */
const FIRST = 2881;

/** Pages that fire and resolve by turns, at these seconds. */
function pages(way: Way, labels: Page['labels'], seconds: readonly number[]): Page[] {
  return seconds.map((second, at) => ({
    way,
    labels,
    atMs: second * 1000,
    status: at % 2 === 0 ? 'firing' : 'resolved',
  }));
}

function periodicPages(way: Way, periods: readonly number[], lateSeconds = 0): Page[] {
  return periodicAlertsOf(SHORT_PLAN).flatMap((alertname) =>
    periods.flatMap((period) => {
      const second = 33 + 30 * period + lateSeconds;
      return pages(way, { alertname, period: `${FIRST + period}` }, [second, second + 30]);
    }),
  );
}

const PERIODS = [0, 1, 2, 3, 4];
const PLAIN = periodicPages('plain', PERIODS);
const RECORDINGS = recordingRulesOf(SHORT_PLAN).flatMap(({ record: rule, expr }) =>
  (expr.includes('by (cluster') ? SHORT_PLAN.clusters.map(({ name }) => name) : ['']).flatMap((cluster) =>
    [50_000, 313_000].map((atMs): Recording => {
      return { way: 'tandem', rule, cluster, atMs, recorded: { '': 2 }, computed: { '': 2 } };
    }),
  ),
);
const SOUND: Seen = {
  plan: SHORT_PLAN,
  originMs: 0,
  beganMs: 10_000,
  endedMs: 315_000,
  events: [],
  recordings: RECORDINGS,
  pages: [...PLAIN, ...periodicPages('tandem', PERIODS)],
};

/** Adds one alert to the sound run. */
function withAlert(theirs: readonly number[], ours: readonly number[]): Seen {
  const labels = { alertname: 'OwnPeriod', cluster: 'prod', period: `${FIRST}` };
  return { ...SOUND, pages: [...SOUND.pages, ...pages('plain', labels, theirs), ...pages('tandem', labels, ours)] };
}

describe.each([
  ['the gate', false],
  ['the long run', true],
])('the judge of rules in %s', (_mode, isTimed) => {
  const findingsOf = (damage: Partial<Seen>): readonly string[] =>
    judgeRules({ ...SOUND, ...damage }, isTimed).findings;

  test.each<[string, number[], number[], RegExp]>([
    ['the same pages', [33, 63], [45, 75], /^$/u],
    ['a plain way that flaps', [33, 40, 45, 63], [33, 63], /^$/u],
    ['a lost page', [33, 63], [], /^the plain way's "firing" .* never came/u],
    ['a lost page in the last second', [314], [], /^the plain way's "firing" .* never came/u],
    ['a page after the run', [316], [], /^$/u],
    ['an alert that never ends', [33, 63], [33], /^the plain way's "resolved" .* never came/u],
    ['an alert from the start that never ends', [5, 63], [8], /^the plain way's "resolved" .* never came/u],
    ['an alert that ends too soon', [33, 63], [33, 55], /while it still held$/u],
    ['a second page', [33, 63], [33, 61, 62], /^"firing" .* at 62.0 s is one too many$/u],
  ])('is right about %s', (_, theirs, ours, expected) => {
    expect(findingsOf(withAlert(theirs, ours)).join('\n')).toMatch(expected);
  });

  test.each<[string, Page[], number]>([
    ['paging stops after the first period', periodicPages('tandem', [0]), 24],
    ['three of five periods are lost, and the others are 16 s late', periodicPages('tandem', [0, 4], 16), 18],
  ])('misses every page if %s', (_, ours, lost) => {
    const findings = findingsOf({ pages: [...PLAIN, ...ours] });
    expect(findings.filter((text) => text.endsWith('never came from Tandem'))).toHaveLength(lost);
  });

  test('finds an alert that must never fire', () => {
    const wrong = pages('tandem', { alertname: 'ClusterGone' }, [40]);
    expect(findingsOf({ pages: [...SOUND.pages, ...wrong] })).toEqual([
      '"firing" for ClusterGone{} at 40.0 s is false',
    ]);
  });

  test.each<[string, Recording['recorded']]>([
    ['lost', {}],
    ['doubled', { '': 2, again: 2 }],
    ['5 % off', { '': 2.1 }],
    ['barely off', { '': 2.001 }],
  ])('finds a result that is %s', (_, recorded) => {
    const recordings = RECORDINGS.map((each, at) => (at === 0 ? { ...each, recorded } : each));
    expect(findingsOf({ recordings })).toEqual([expect.stringContaining('raw series give')]);
  });

  test('finds a rule that stops in one cluster', () => {
    expect(findingsOf({ recordings: RECORDINGS.toSpliced(1, 1) })).toEqual([
      'ruled:clock:max{prod} has no result at the end of the run',
    ]);
  });

  test('counts an alert that only the plain way had while the senders started', () => {
    const { findings, excuses } = judgeRules(withAlert([5, 33], []), isTimed);
    expect(findings).toEqual([]);
    expect(excuses.lines).toEqual(['1 × an alert that began before all senders ran']);
  });
});

test('a late page is counted in the gate, and is a finding in the long run', () => {
  const run = withAlert([33, 63], [49, 63]);
  expect(judgeRules(run, false).findings).toEqual([]);
  expect(judgeRules(run, false).excuses.lines).toEqual(['1 × a page over 15 s late on a busy machine']);
  expect(judgeRules(run, true).findings).toEqual([expect.stringContaining('came 16000 ms after')]);
});

test('a Tandem that is slow to start gains no time for its pages', () => {
  const events = [{ name: TANDEM_KILLED, fromMs: 32_000, toMs: 58_000 }];
  expect(judgeRules({ ...withAlert([33, 63], [55, 63]), events }, true).findings).toEqual([]);
  expect(judgeRules({ ...withAlert([33, 63], [59, 63]), events }, true).findings).toHaveLength(1);
});
