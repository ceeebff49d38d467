import { describe, expect, test } from '@jest/globals';

import { type Arrivals, record } from './arrivals.ts';
import { TANDEM_KILLED } from './events.ts';
import { judge } from './judge.ts';
import { judgeInGate } from './judge-in-gate.ts';
import { EDGE, PROD, SHORT_PLAN } from './plan.ts';
import { APP_CLOCK, appRate } from './questions.ts';
import type { Run } from './run.ts';
import { mapValues, scrapesAt, scrapeTimesMs, soundRun, withAnswers } from './sound-run.ts';

const SOUND = soundRun(SHORT_PLAN);
const ELECTED_MS = scrapeTimesMs(SHORT_PLAN);
const STANDBY_MS = scrapeTimesMs(SHORT_PLAN, 1000);

function storing(tandemMs: readonly number[], plainMs = ELECTED_MS): Run {
  return { ...SOUND, stored: { tandem: scrapesAt(tandemMs), plain: scrapesAt(plainMs) } };
}

function withRate(factor: number, untilMs = Infinity): Run {
  return withAnswers(SOUND, appRate(SHORT_PLAN.windowMs), 'afterwards', (right, atMs) =>
    atMs < untilMs ? mapValues(right, (value) => factor * value) : right,
  );
}

describe("the gate's judge of the installation", () => {
  test.each<[string, Run]>([
    ['a sound run', SOUND],
    ['a change to the standby', storing([...ELECTED_MS.slice(0, 12), ...STANDBY_MS.slice(12)])],
    ['a rate that a slow scrape disturbs', withRate(0.85, 6000)],
  ])('accepts %s', (_, run) => {
    expect(judgeInGate(run).findings).toEqual([]);
  });

  test.each<[string, Run, string]>([
    ['a lost page', { ...SOUND, pages: SOUND.pages.slice(0, -1) }, 'never came from Tandem'],
    ['a lost scrape in the healthy phase', storing(ELECTED_MS.toSpliced(3, 1)), "only in the plain way's store"],
    ['a lost scrape after it', storing(ELECTED_MS.toSpliced(12, 1)), 'lacks a scrape that the plain way has at 36 s'],
    ['samples that stop', storing(ELECTED_MS.slice(0, 18)), 'lacks a scrape that the plain way has at 54 s'],
    ['a doubled scrape', storing([...ELECTED_MS, 37_000]), 'has a scrape of each replica at 37 s'],
    ['a series that is counted twice for a second', withRate(2, 1000), 'has another value'],
    ['a rate that is always 5 % too high', withRate(1.05), '5.0% too high'],
    ['a rate that is always 5 % too low', withRate(0.95), '5.0% too low'],
    ['a rate that is 40 % off for one window', withRate(0.6, 20_000), '40.0% too low'],
    ['a run without a look at warnings', { ...SOUND, checkups: [] }, 'doctor has never run'],
    ['a run without answers', { ...SOUND, asked: [] }, 'the plain way is never right'],
  ])('finds %s', (_, run, finding) => {
    expect(judgeInGate(run).findings.map(({ text }) => text)).toContainEqual(expect.stringContaining(finding));
  });

  test('counts a gap that both stores have', () => {
    const timesMs = ELECTED_MS.toSpliced(12, 1);
    const { findings, excuses } = judgeInGate(storing(timesMs, timesMs));
    expect(findings).toEqual([]);
    expect(excuses.lines).toEqual(['1 × a gap in which the plain way has no scrape either']);
  });
});

describe('live answers that are 30 s old', () => {
  const late = withAnswers(SOUND, APP_CLOCK, 'live', (right) => mapValues(right, (value) => value - 30));
  const findingsOf = (run: Run): string[] => judge(run, ['live']).findings.map(({ text }) => text);

  test("are found although Tandem delays a single agent's samples as much", () => {
    const ofAgent: Arrivals = new Map();
    const tandem = scrapesAt(ELECTED_MS);
    for (const timestampMs of ELECTED_MS) {
      const up = { labels: { __name__: 'up', cluster: EDGE.name }, samples: [{ timestampMs, value: 1, stale: false }] };
      record(ofAgent, [up], timestampMs);
      record(tandem, [up], timestampMs + 30_000);
    }
    const plan = { ...late.plan, clusters: [PROD, EDGE] };
    const run = { ...late, plan, sent: new Map([['edge/alone', ofAgent]]), stored: { ...late.stored, tandem } };
    expect(findingsOf(run)).toContainEqual(expect.stringContaining('live, has another value'));
  });

  test('are found although Tandem takes a minute to start again', () => {
    const events = [{ name: TANDEM_KILLED, fromMs: 0, toMs: 60_000 }];
    expect(findingsOf({ ...late, events })).toEqual([expect.stringContaining('live, has another value')]);
  });
});
