import { afterAll, expect, test } from '@jest/globals';
import { Excuses, promtool3, testCases, testRuns, testSeed } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { DAMAGES } from './damages.ts';
import { judge } from './judge.ts';
import { type DifferentialRun, play } from './play.ts';
import { FIRST_SET_SEED } from './rule-sets.ts';
import { FIRST_ROLLOUT_SEED } from './rules.ts';
import { FIRST_SITE_SEED, SITE_EVENTS } from './site.ts';

/** In these, Tandem restarts or reloads while clusters lag or are silent, or a name ends. */
const HARD_SEEDS = [
  1, 2, 7303, 7305, 7370, 7419, 7486, 7495, 100_120, 100_213, 100_224, 100_212, 100_235, 100_244, 100_261, 100_348,
  100_303, 101_000, 101_022, 101_036, 101_039, 101_080, 101_089, 101_110, 101_172, 101_245, 102_009, 102_069, 103_027,
  103_040, 104_017, 104_045, 102_048, 73_518_213, 101_200, 104_012, 105_307, 73_518_209, 73_518_221, 105_329,
];
/**
 * In these rule sets, groups that read each other are renamed or edited while recording rules wait, a restart precedes
 * the first page of a slow group, a group reads another at the edge of the lookback, or one with a query offset begins
 * while a cluster lags.
 */
const HARD_SET_SEEDS = [130, 148, 156, 1010, 1040, 1042, 1045, 1061, 3003, 6493, 7786].map(
  (seed) => FIRST_SET_SEED + seed,
);
/** Seeds in a row take turns with the site's events, so each event has at least one. */
const SITE_SEEDS = Array.from({ length: testRuns(SITE_EVENTS.length) }, (_, run) => FIRST_SITE_SEED + testSeed() + run);
const SET_SEEDS = Array.from({ length: testRuns(2) }, (_, run) => FIRST_SET_SEED + testSeed() + run);
/** In these a rule moves to a new group while clusters lag or its alert ends, and may take the primary of others along. */
const HARD_ROLLOUT_SEEDS = [0, 4, 11, 12, 25, 47].map((seed) => FIRST_ROLLOUT_SEED + seed);
/**
 * In these a move is taken back or follows a restart while clusters lag or are silent, recording rules read the alerts
 * of later ones, or alerts do so at the edge of the lookback.
 */
const HARD_MOVE_SEEDS = [7006, 7024, 7080, 7106, 7131, 7215, 7223, 7251].map((seed) => FIRST_SET_SEED + seed);
/**
 * In these a primary moves while recording rules wait, a rule is edited as it moves or reads itself, the sources of a
 * single agent stand at different ticks, a lagging sender is alone in its partition at a restart, or a group of alerts
 * reads only the results of a cluster that catches up.
 */
const HARD_SWITCH_SEEDS = [6132, 6183, 6237, 6241, 6330, 6684, 6704, 6871, 6889, 7079, 7417, 7436, 7606, 7743].map(
  (seed) => FIRST_SET_SEED + seed,
);
/** In this one a restart comes after a rule has begun in its new group, and before the old group has caught up. */
const OWED_RESULTS_SEED = FIRST_SET_SEED + 50_001_018;
const SEEDS = [
  ...DAMAGES.map(({ seed }) => seed),
  ...testCases(2, HARD_SEEDS),
  ...SITE_SEEDS,
  ...[HARD_SET_SEEDS, HARD_ROLLOUT_SEEDS, HARD_MOVE_SEEDS, HARD_SWITCH_SEEDS].flatMap((seeds) => testCases(1, seeds)),
  OWED_RESULTS_SEED,
  ...SET_SEEDS,
];

// The ranges of Prometheus 2 include their start, which gives other sums.
const describeWithPromtool = await requires(promtool3);
const runs = new Map<number, DifferentialRun>();
const excuses = new Excuses();

/** Plays each seed only once, because the judge's own tests damage the same runs. */
async function runOf(seed: number): Promise<DifferentialRun> {
  const run = runs.get(seed) ?? (await play(seed));
  runs.set(seed, run);
  return run;
}

async function expectNoViolation(seed: number): Promise<void> {
  const run = await runOf(seed);
  const { violations, excused } = judge(run);
  excuses.addEach(excused);
  const story = [
    ...run.clusters.map(({ name, trouble, from, length }) => `${name} ${trouble} at ${from} s (${length} s)`),
    ...(run.site === undefined ? [] : [`site ${run.site.event}`]),
    ...run.rules.groups.flatMap(({ name, interval, query_offset: offset }) =>
      offset === undefined ? [] : [`${name} every ${interval}, ${offset} late`],
    ),
    ...run.edits.map(({ at, what, by }) => `a ${by} at ${at} s ${what}`),
  ].join('; ');
  // The story is on both sides, so that a failure shows it.
  expect([story, ...violations]).toEqual([story]);
}

describeWithPromtool('beside Prometheus', () => {
  afterAll(() => excuses.print('the differential test'));

  test.each([...new Set(SEEDS)])(
    'rules record and page as in Prometheus, whatever happens to clusters and rule files (seed %d)',
    expectNoViolation,
  );

  test.each(DAMAGES)('the judge finds $what', async ({ seed, apply, violation }) => {
    const run = await runOf(seed);
    expect(judge(run).violations).not.toContainEqual(expect.stringMatching(violation));
    expect(judge(apply(run)).violations).toContainEqual(expect.stringMatching(violation));
  });
});
