import { describe, expect, test } from '@jest/globals';

import type { Scrape } from '../../src/merge/sent/cohorts.ts';
import { nextScrape } from '../../src/merge/decide/next-scrape.ts';
import type { Rival, Signs } from '../../src/merge/evidence/signs.ts';
import type { Progress } from '../../src/merge/situation.ts';

/** Times are seconds. Replica a is elected, the interval is 15 s, and the last scrape in the output is at 100 s. */
interface Case {
  /** The scrapes of each replica, which arrived at once. `!` marks an end, and `?` a poor scrape. */
  readonly a?: string;
  readonly b?: string;
  readonly now: number;
  /** The replica of the last scrape. A cohort that is `new` has none, and one that has `ended` was last a's. */
  readonly from?: 'a' | 'b' | 'new' | 'ended';
  /** The time of a replica's last record, if that is not now. */
  readonly heard?: Partial<Record<'a' | 'b', number>>;
  readonly signs?: Partial<Signs>;
  readonly rival?: Rival;
  readonly isSteady?: boolean;
  readonly electedFrom?: number;
  /** Whether the operator has set `seam_window`. */
  readonly isPatient?: boolean;
}

function scrapesOf(text = ''): readonly Scrape[] {
  return (text.match(/\S+/gu) ?? []).map((word) => {
    const timeMs = 1000 * Number.parseFloat(word);
    const kind = word.endsWith('!') ? 'end' : word.endsWith('?') ? 'poor' : 'data';
    return { timeMs, kind, arrivedMs: timeMs, samples: 4, markers: kind === 'end' ? 4 : 0, isBacklog: false };
  });
}

function decide({
  a,
  b,
  now,
  from = 'a',
  heard,
  signs,
  rival = 'none',
  isSteady = true,
  electedFrom = -Infinity,
  isPatient = false,
}: Case): string {
  const nowMs = 1000 * now;
  const replicas = (['a', 'b'] as const).map((replica): Progress => {
    const heardAtMs = 1000 * (heard?.[replica] ?? now);
    return { replica, heardAtMs, reachedMs: heardAtMs, silentMs: nowMs - heardAtMs, mayOvertake: false };
  });
  const lastMs = from === 'new' ? -Infinity : 100_000;
  const isRunning = from === 'a' || from === 'b';
  const source = from === 'new' ? '' : from === 'ended' ? 'a' : from;
  const settings = { windowMs: 120_000, fills: true, fillsUp: false };
  const next = nextScrape({
    emitted: {
      lastMs,
      seenMs: lastMs,
      source,
      epoch: 1,
      isRunning,
      intervalMs: 15_000,
      isSteady,
      series: isRunning ? 4 : 0,
    },
    copies: new Map(Object.entries({ a: scrapesOf(a), b: scrapesOf(b) })),
    situation: {
      ...settings,
      nowMs,
      elected: 'a',
      electedFromMs: 1000 * electedFrom,
      electedAtMs: 1000 * electedFrom,
      isPlain: false,
      fillsNewTargets: false,
      mayLackRequest: true,
      waitMs: isPatient ? settings.windowMs : 10_000,
      awaitsBacklogs: isPatient,
      replicas,
      clockMs: nowMs,
      slowestMs: nowMs,
    },
    signs: {
      report: 'well',
      isAway: false,
      scrapedUntilMs: () => Infinity,
      showsInterval: true,
      isFirstRound: false,
      hasSuccessor: false,
      hasLostUp: false,
      visitors: [],
      adding: [],
      replacedMs: -Infinity,
      unpairedMs: -Infinity,
      rivalOf: () => rival,
      isContested: () => false,
      ...signs,
    },
    refused: new Map(),
  });
  return typeof next === 'object'
    ? `${next.reason}: ${next.replica} ${next.scrape.timeMs / 1000}`
    : (next ?? 'nothing');
}

type Row = readonly [when: string, given: Case, expected: string];

const failing = { report: 'failing' } as const;
const missed = { report: 'missed' } as const;
const away = { isAway: true };

const WITH_ELECTED: readonly Row[] = [
  ['its next scrape fits', { a: '100 115', b: '95 110', now: 115 }, 'elected: a 115'],
  ['its next scrape is not due yet', { a: '100', b: '95 110', now: 112 }, 'nothing'],
  ['its own timestamps are far apart', { a: '100 140', b: '95 120', now: 140, isSteady: false }, 'hole: a 140'],
  ['the standby has two scrapes in the hole', { a: '100 130', b: '95 110 125', now: 130 }, 'missed: b 110'],
  ['its up shows a miss', { a: '100 130', b: '100 115', now: 130, signs: missed }, 'missed: b 115'],
  ['both have got a longer interval', { a: '100 160', b: '80 130', now: 160, signs: missed }, 'wait'],
  ['its up shows a miss, and the standby is current', { a: '100 130', b: '95', now: 139, signs: missed }, 'wait'],
  ['that standby has not had it after ten seconds', { a: '100 130', b: '95', now: 140, signs: missed }, 'hole: a 130'],
  [
    'its up shows a miss, and the standby is silent',
    { a: '100 130', b: '95', now: 130, heard: { b: 95 }, signs: missed },
    'hole: a 130',
  ],
  [
    'the operator wants to wait for that standby',
    { a: '100 130', b: '95', now: 249, heard: { b: 95 }, signs: missed, isPatient: true },
    'wait',
  ],
  [
    'that standby stays away',
    { a: '100 130', b: '95', now: 250, heard: { b: 95 }, signs: missed, isPatient: true },
    'hole: a 130',
  ],
  ['the standby ends what it continues', { a: '100 130', b: '103 118!', now: 140, signs: missed }, 'hole: a 130'],
  [
    'the standby has missed that scrape too',
    { a: '100 130', b: '95 125', now: 130, signs: { report: 'well' } },
    'hole: a 130',
  ],
  ['it has removed the target', { a: '100 115!', b: '95 110', now: 115, signs: { report: 'removed' } }, 'ended: a 115'],
  ['its rule has no result', { a: '100 115!', b: '100 115', now: 115, signs: { report: 'none' } }, 'ended: a 115'],
  [
    'the up of its markers is on its way',
    { a: '100 115!', b: '95 110', now: 117, signs: { report: 'awaited' } },
    'wait',
  ],
  ['it has failed after the standby’s last scrape', { a: '100 115!', b: '95 110', now: 116, signs: failing }, 'wait'],
  ['the standby has succeeded since', { a: '100 115!', b: '95 110 125', now: 125, signs: failing }, 'missed: b 110'],
  ['the standby has failed too', { a: '100 115!', b: '95 110 125!', now: 125, signs: failing }, 'ended: a 115'],
  [
    'its failed target has a successor',
    { a: '100 115!', b: '95 110', now: 116, signs: { ...failing, hasSuccessor: true } },
    'ended: a 115',
  ],
  ['its up of 0 may be replaced', { a: '100 115?', b: '95 110 125', now: 125 }, 'missed: b 110'],
  ['it has stopped', { a: '100', b: '95 110', now: 116, heard: { a: 104 }, signs: away }, 'missed: b 110'],
  [
    'it has stopped, but its scrape is not due',
    { a: '100', b: '95 110', now: 114, heard: { a: 101 }, signs: away },
    'nothing',
  ],
  ['its markers of a removal may still come', { a: '100', b: '95 110 125 140', now: 150 }, 'wait'],
  ['it has dropped the target without a word', { a: '100', b: '95 110 125 140 155', now: 162 }, 'missed: b 110'],
  [
    'it may have that target under other labels',
    { a: '100', b: '95 110 125 140 155', now: 162, rival: 'lasting' },
    'wait',
  ],
  [
    'the standby has ended it, whatever else it lacks',
    { a: '100', b: '95 110!', now: 162, rival: 'lasting' },
    'ended: b 110',
  ],
  [
    'it had another version during its hole',
    { a: '100 160', b: '95 110 125 140', now: 160, signs: { isContested: () => true } },
    'hole: a 160',
  ],
  ['only the standby has ended that target', { a: '100', b: '95 110!', now: 162 }, 'ended: b 110'],
];

/** The elected replica has been chosen by an operator although it was silent. The standby has timestamps of its own. */
const PINNED: Case = {
  from: 'b',
  b: '88 100 124',
  now: 130,
  electedFrom: 105,
  isSteady: false,
  signs: { ...away, scrapedUntilMs: () => 0 },
};

const WITH_STANDBY: readonly Row[] = [
  ['a pinned replica has been silent for less than the window', { ...PINNED, heard: { a: 20 } }, 'wait'],
  ['a pinned replica has been silent for longer', { ...PINNED, heard: { a: 5 } }, 'hole: b 124'],
  ['the elected replica is back', { from: 'b', a: '112', b: '100 115', now: 115 }, 'elected: a 112'],
  ['its scrape is too near the last one', { from: 'b', a: '103', b: '100 115', now: 115 }, 'wait'],
  [
    'it has stopped again',
    { from: 'b', a: '103', b: '100 115', now: 115, heard: { a: 103 }, signs: away },
    'stays: b 115',
  ],
  ['it still fails', { from: 'b', b: '100 115', now: 115, signs: failing, rival: 'lasting' }, 'stays: b 115'],
  ['it lacks the target', { from: 'b', b: '100 115', now: 115, signs: { report: 'supplied' } }, 'stays: b 115'],
  ['it has begun a target that the standby lacks', { from: 'b', b: '100 115', now: 115, rival: 'possible' }, 'wait'],
  ['it keeps to that other target', { from: 'b', b: '100 115 130 145', now: 146, rival: 'lasting' }, 'orphan'],
  ['it removes the target', { from: 'b', b: '100 115', now: 115, signs: { report: 'removed' } }, 'orphan'],
  ['the standby’s backlog may still come', { from: 'b', b: '100', now: 200, heard: { b: 100 } }, 'nothing'],
  ['the standby is gone', { from: 'b', b: '100', now: 250, heard: { b: 100 } }, 'orphan'],
  [
    'a standby with own timestamps is gone',
    { from: 'b', b: '100', now: 250, heard: { b: 100 }, isSteady: false },
    'nothing',
  ],
];

const NOT_RUNNING: readonly Row[] = [
  ['both have it', { from: 'new', a: '130', b: '105 120', now: 130 }, 'elected: a 130'],
  [
    'the elected replica had it as a standby',
    { from: 'new', a: '100 115 130', now: 130, electedFrom: 110 },
    'elected: a 115',
  ],
  ['only a standby has it', { from: 'new', b: '105 120 135 150', now: 155, signs: { report: 'none' } }, 'nothing'],
  [
    'that standby may add it',
    { from: 'new', b: '105 120 135 150', now: 155, signs: { adding: ['b'] } },
    'standby-only: b 105',
  ],
  [
    'the elected replica’s scrape may still come',
    { from: 'new', b: '105 120', now: 125, signs: { adding: ['b'] } },
    'wait',
  ],
  [
    'its up comes from the standby',
    { from: 'new', b: '105', now: 105, signs: { report: 'supplied' } },
    'standby-only: b 105',
  ],
  [
    'it began after the elected replica stopped',
    { from: 'new', b: '115', now: 116, heard: { a: 100 }, signs: away },
    'standby-only: b 115',
  ],
  [
    'the standby is first to reach it again',
    { from: 'ended', a: '100!', b: '125', now: 140, signs: failing },
    'nothing',
  ],
  [
    'the standby reaches it twice',
    { from: 'ended', a: '100!', b: '125 140', now: 151, signs: failing },
    'standby-only: b 125',
  ],
  [
    'both are back, and the standby two scrapes earlier',
    { from: 'ended', a: '100! 145', b: '125 140', now: 145, signs: failing },
    'earlier: b 125',
  ],
  [
    'the elected replica scraped the target meanwhile, and did not find it',
    { from: 'ended', a: '100! 145', b: '125 140', now: 145 },
    'elected: a 145',
  ],
  [
    'that is the result of a rule',
    { from: 'ended', a: '100! 145', b: '125 140', now: 145, signs: { report: 'none' } },
    'elected: a 145',
  ],
];

describe.each([
  ['that the elected replica has', WITH_ELECTED],
  ['that a standby has', WITH_STANDBY],
  ['that is not running', NOT_RUNNING],
])('the next scrape of a cohort %s', (_, rows) => {
  test.each(rows)('if %s', (_when, given, expected) => {
    expect(decide(given)).toBe(expected);
  });
});
