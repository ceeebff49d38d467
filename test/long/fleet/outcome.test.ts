import { expect, test } from '@jest/globals';

import type { Entry, Side } from './journal.ts';
import { fleetOutcomeOf, type Outcome } from './outcome.ts';
import { ABOUT_MISSING } from './rules.ts';

const PLAN = { cuts: [{ cluster: 'ap', fromMs: 600_000, toMs: 1_200_000 }], killMs: 0, endMs: 1_800_000 };
const MACHINE = { cpuModel: '', cores: 1, kernel: '', node: '' };

/** Pages that fire and resolve by turns, at these seconds. */
function pages(side: Side, alertname: string, cluster: string, times: readonly number[]): Entry[] {
  return times.map((time, at) => ({
    kind: 'page',
    side,
    atMs: time * 1000,
    labels: cluster === '' ? { alertname, tandem_tenant: 'shop' } : { alertname, cluster },
    status: at % 2 === 0 ? 'firing' : 'resolved',
    startsAt: new Date((times[at - (at % 2)] ?? 0) * 1000).toISOString(),
    endsAt: '',
  }));
}

function outcomeOf(more: readonly Entry[], watchdogMs = 60_000): Outcome {
  const watchdogs = ['eu', 'us', 'north', 'south'].flatMap((cluster) =>
    Array.from({ length: PLAN.endMs / watchdogMs }, (_, at): Entry => {
      const labels = { alertname: 'Watchdog', cluster };
      return { kind: 'post', side: 'tandem', atMs: at * watchdogMs, labels, startsAt: '', endsAt: '' };
    }),
  );
  return fleetOutcomeOf([
    { kind: 'began', atMs: 0, plan: PLAN, folder: undefined, rules: 1, version: '', machine: MACHINE },
    ...watchdogs,
    ...pages('tandem', 'TandemClusterSilent', 'ap', [730, 1210]),
    ...pages('prometheus', 'Other', 'eu', [100]),
    ...pages('tandem', 'Other', 'eu', [101]),
    ...more,
    { kind: 'ended', atMs: PLAN.endMs },
  ]);
}

function findingsOf(more: readonly Entry[], watchdogMs?: number): string {
  return outcomeOf(more, watchdogMs).findings.join('\n');
}

test.each<[string, string, number[], number[], RegExp]>([
  ['the same pages', 'eu', [100, 300], [112, 312], /^$/u],
  ['a late page', 'eu', [100, 300], [116, 312], /^pages are 16000 ms later/u],
  ['a lost page', 'eu', [700, 900], [], /^missing at 700 s, firing/u],
  ['paging that stops', 'eu', [100, 300, 700, 900], [101, 301], /^missing at 700 s, firing/u],
  ['a lost page after a late one', 'eu', [100, 300, 700, 900], [116, 316], /^missing at 700 s, firing/u],
  ['an alert that never ends', 'eu', [100, 300], [112], /^missing at 300 s, resolved/u],
  ['a false page', 'ap', [], [900], /^false at 900 s, firing/u],
  ['an alert that ends in a cut', 'ap', [100], [112, 900], /^false at 900 s, resolved/u],
  ['a second page', 'eu', [100, 300], [101, 301, 310, 320], /^twice at 310 s/u],
  ['no page for what a backlog shows to be over', 'ap', [700, 900], [], /^$/u],
  ['a page for what a backlog shows to be over', 'ap', [700, 900], [1210, 1220], /^false at 1210 s/u],
  ['an alert that is held while it ends and returns', 'ap', [100, 700, 900, 1500], [112, 1512], /^$/u],
  ['no page for what outlasts a cut', 'ap', [700], [], /^missing at 700 s/u],
])('the judge of the fleet is right about %s', (_, cluster, theirs, ours, expected) => {
  const both = [...pages('prometheus', 'Down', cluster, theirs), ...pages('tandem', 'Down', cluster, ours)];
  expect(findingsOf(both)).toMatch(expected);
});

test.each<[string, string, number[], number[], number[], RegExp]>([
  ['a page on what has arrived', 'Sum', [], [900, 1210], [910, 1220], /^$/u],
  ['no page on what has arrived', 'Sum', [900, 1000], [900, 1000], [], /^missing at 900 s, firing/u],
  ['no page for what only the missing cluster shows', 'Sum', [900, 1000], [], [], /^$/u],
  ['a page on values that are long stale', 'Sum', [100, 200], [100, 200], [110, 210, 1000, 1100], /^false at 1000 s/u],
  ['an end for lack of the missing cluster', 'Sum', [100, 1500], [100, 900], [110, 910], /^false at 910 s, resolved/u],
  ['an alert that outlasts its reason', 'Sum', [], [900, 1210], [910], /^missing at 1800 s, resolved/u],
  ['a page about the missing cluster alone', ABOUT_MISSING, [], [900, 1210], [910, 1220], /^false at 910 s/u],
])('across clusters, the judge of the fleet is right about %s', (_, name, theirs, arrived, ours, expected) => {
  const all = [
    pages('prometheus', name, '', theirs),
    pages('arrived', name, '', arrived),
    pages('tandem', name, '', ours),
  ];
  expect(findingsOf(all.flat())).toMatch(expected);
});

test('the judge of the fleet notices a Watchdog that pauses, and a healthy cluster that is called silent', () => {
  expect(findingsOf([], 120_000)).toMatch(/^a Watchdog paused/u);
  expect(findingsOf(pages('tandem', 'TandemClusterSilent', 'eu', [800]))).toMatch(/^false at 800 s/u);
});

test('the judge of the fleet counts the pages that it does not miss', () => {
  const theirs = [...pages('prometheus', 'Down', 'ap', [700, 900]), ...pages('prometheus', 'Down', 'eu', [1790])];
  expect(outcomeOf(theirs).excuses.lines).toEqual([
    '1 × no page for an alert that was over within a cut',
    '1 × a page of only one side just before the end',
  ]);
});
