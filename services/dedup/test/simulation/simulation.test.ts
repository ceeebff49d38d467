import { setMaxListeners } from 'node:events';

import { describe, expect, test } from '@jest/globals';
import { testRuns } from '@tandem/testing';

import { simulate } from './simulation.ts';
import { traceOf } from './trace.ts';
import { makeWorld } from './world/make-world.ts';
import { STORIES } from './world/stories.ts';
import { TWISTS } from './world/twists.ts';

/** Use `npm run simulate` to try other seeds. */
const SEEDS = Array.from({ length: 40 }, (_, i) => i + 1);
/** These worlds combine faults in ways that few seeds do, such as a takeover after a long pause. */
const RARE_SEEDS = [
  28, 67, 83, 150, 192, 208, 216, 223, 262, 380, 395, 627, 1094, 5013, 5340, 2225, 3944, 10_442, 41_178, 200_599,
  201_306, 201_398, 300_536, 700_077, 700_100, 700_791, 810_213, 820_387, 820_791, 820_816, 821_066, 821_831, 900_015,
  900_021, 900_741, 900_789, 901_265, 901_916, 902_848, 911_777, 913_854, 915_293, 917_055, 917_727, 919_869, 932_602,
  3_000_677, 3_001_908, 3_002_405, 3_002_905, 7_001_162, 7_003_454, 7_009_961, 97_764_530,
];

/** Each of these worlds has a second fault just where a cohort moves, or a queue that is late by then. */
const MOVE_SEEDS = [
  3035, 4033, 5060, 5271, 5303, 6128, 6145, 7021, 7277, 901_521, 930_124, 930_801, 931_118, 936_662, 936_833, 951_552,
  1_000_463,
];

/** In these worlds a clock of Tandem jumps. */
const JUMP_SEEDS = [
  1_000_011, 1_000_063, 1_000_079, 1_000_167, 1_000_235, 1_000_587, 1_000_715, 1_000_943, 3_000_811, 5_000_315,
];

/** These worlds break a rule. Each test fails once its world keeps them all, and the seed then leaves this list. */
const BROKEN = new Map([
  [7_005_700, "leaves out the standby's sample of a slow target with timestamps of its own, when a scrape fails"],
  [7_005_781, "has a sample out of order after a restart, while the other replica's clock is 40 s ahead"],
  [7_007_300, 'does not fill two failed scrapes of a slow target'],
  [7_008_992, 'fills a target that differs by replica, just after its counter was reset twice in a row'],
  [7_009_077, 'lets a counter fall between two clocks in a rolling restart, after skipped scrapes'],
  [7_009_237, 'hands a tiny spread cluster over without need'],
  [7_009_334, 'does not fill a failed scrape that follows the end of one of its series'],
]);

// The simulated log adds a listener to the claim's signal at every wait.
setMaxListeners(0);

describe('a simulated world', () => {
  test.each([...SEEDS.slice(0, testRuns(15)), ...RARE_SEEDS, ...MOVE_SEEDS, ...JUMP_SEEDS])(
    'with seed %i keeps both promises for every target',
    async (seed) => {
      const simulation = await simulate(seed);
      expect(simulation.violations.length + simulation.lapses.length === 0 ? '' : traceOf(simulation)).toBe('');
    },
  );

  test.each([...BROKEN])('a known fault: with seed %i it %s', async (seed) => {
    expect((await simulate(seed)).violations).not.toEqual([]);
  });

  test('has each story and twist, a healthy pair and a spread cluster under one of these seeds', () => {
    const worlds = SEEDS.map((seed) => makeWorld(seed));
    const stories = new Set(worlds.flatMap((world) => (world.stories.length === 0 ? ['healthy'] : world.stories)));
    expect(stories).toEqual(new Set([...Object.keys(STORIES), 'vacancy', 'strays', 'healthy']));
    expect(new Set(worlds.map(({ twist }) => twist))).toEqual(new Set([...Object.keys(TWISTS), undefined]));
    expect(worlds.some(({ clusters }) => clusters.some(({ shards }) => shards > 1))).toBe(true);
  });

  test('breaks the promise when fills and seams are off', async () => {
    const rules: string[] = [];
    const seeds = Array.from({ length: 400 }, (_, i) => i + 1);
    for (const seed of seeds.filter((each) => makeWorld(each).stories.join() === 'kill').slice(0, 3)) {
      const { violations } = await simulate(seed, { fill: { enabled: false, up: 'leader' }, seamWindowMs: 0 });
      rules.push(...violations.map(({ rule }) => rule));
    }
    expect(rules).toContain('gap');
  });

  test('is reproducible from its seed', async () => {
    const one = await simulate(3);
    const other = await simulate(3);
    expect(other.history.requests).toEqual(one.history.requests);
    expect(other.output.series).toEqual(one.output.series);
  });
});
