// What a run of one pair sees if Tandem does everything right. The tests of the judges damage it.
import type { Answer, Answers, Vector } from '../../harness/judge/answers.ts';
import { type Arrivals, record } from './arrivals.ts';
import { STEP_MS } from './ask.ts';
import type { Page } from './pager.ts';
import { type Plan, PROD } from './plan.ts';
import { questionsOf } from './questions.ts';
import { clustersOf, type Recording } from './recordings.ts';
import { PERIOD, periodicAlertsOf, periodSecondsOf, recordingRulesOf } from './rules.ts';
import type { Asked, Run, When } from './run.ts';
import { World } from './world.ts';

const SCRAPES = 20;

/** It lasts for 20 intervals, of which the first 8 are the healthy phase. The standby scrapes a second later. */
export function soundRun(whole: Plan): Run {
  const plan = { ...whole, clusters: [PROD] };
  const endedMs = SCRAPES * plan.intervalMs;
  return {
    plan,
    originMs: 0,
    beganMs: 0,
    healthyUntilMs: 8 * plan.intervalMs,
    endedMs,
    events: [],
    asked: trueAnswers(plan, endedMs),
    recordings: lastRecordings(plan, endedMs),
    pages: firstPages(plan),
    sent: new Map([
      ['prod/a', scrapesAt(scrapeTimesMs(plan))],
      ['prod/b', scrapesAt(scrapeTimesMs(plan, 1000))],
    ]),
    stored: { tandem: scrapesAt(scrapeTimesMs(plan)), plain: scrapesAt(scrapeTimesMs(plan)) },
    storedReduced: new Map(),
    reduced: { live: [], afterwards: [] },
    checkups: [{ fromMs: 0, toMs: 0, problems: [], alerts: [] }],
    elections: [],
    statements: [],
    versions: [],
    tandemLog: '',
  };
}

export function scrapeTimesMs({ intervalMs }: Plan, offsetMs = 0): number[] {
  return Array.from({ length: SCRAPES + 1 }, (_, scrape) => offsetMs + scrape * intervalMs);
}

/** Returns the samples of one application's clock. */
export function scrapesAt(timesMs: readonly number[]): Arrivals {
  const arrivals: Arrivals = new Map();
  const labels = { __name__: 'app_clock_seconds', cluster: PROD.name, job: 'app' };
  for (const timestampMs of timesMs)
    record(arrivals, [{ labels, samples: [{ timestampMs, value: timestampMs / 1000, stale: false }] }], timestampMs);
  return arrivals;
}

/** Changes what Tandem's store answers to one query. */
export function withAnswers(run: Run, query: string, when: When, change: (right: Vector, atMs: number) => Answer): Run {
  const changed = (each: Answers): Answers =>
    typeof each.tandem === 'string' ? each : { ...each, tandem: change(each.tandem, each.atMs) };
  const asked = run.asked.map((each) => (each.query === query ? { ...each, [when]: each[when].map(changed) } : each));
  return { ...run, asked };
}

export function mapValues(vector: Vector, change: (value: number) => number): Vector {
  return Object.fromEntries(Object.entries(vector).map(([series, value]) => [series, change(value)]));
}

/** Only the applications are asked about at every step, which keeps the judges quick. */
function trueAnswers(plan: Plan, endedMs: number): Asked[] {
  return questionsOf(new World(plan, 0)).map(({ topic, query, truth }) => {
    const steps = topic === 'applications' ? endedMs / STEP_MS : 1;
    const answers = Array.from({ length: steps }, (_, step): Answers => {
      const atMs = step * STEP_MS;
      return { atMs, tandem: truth(atMs), plain: truth(atMs) };
    });
    return { query, cluster: PROD.name, live: answers, afterwards: answers };
  });
}

function lastRecordings(plan: Plan, atMs: number): Recording[] {
  return recordingRulesOf(plan).flatMap(({ record: rule, expr }) =>
    clustersOf(plan, expr).map((cluster): Recording => {
      return { way: 'tandem', rule, cluster, atMs, recorded: { '': 2 }, computed: { '': 2 } };
    }),
  );
}

function firstPages(plan: Plan): Page[] {
  const seconds = periodSecondsOf(plan);
  const period = String(new World(plan, 0).clock(0) / seconds);
  return periodicAlertsOf(plan).flatMap((alertname) => {
    const labels = { alertname, [PERIOD]: period };
    return (['plain', 'tandem'] as const).flatMap((way): Page[] => [
      { way, labels, atMs: 0, status: 'firing' },
      { way, labels, atMs: 1000 * seconds, status: 'resolved' },
    ]);
  });
}
