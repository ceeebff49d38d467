import { describe, expect, test } from '@jest/globals';

import { FIRST_SEEDS, JUMP_SEEDS, UNIT_SEEDS } from './seeds.ts';
import { failuresOf, simulate } from './simulation.ts';
import { traceOf } from './trace.ts';
import { makeWorld } from './world/make-world.ts';
import { STORIES } from './world/stories.ts';
import { TWISTS } from './world/twists.ts';

describe('a simulated world', () => {
  test.each(UNIT_SEEDS)(
    'with seed %i holds the floor, and keeps both promises for every target if it is weekly',
    async (seed) => {
      const simulation = await simulate(seed);
      expect(failuresOf(simulation).length === 0 ? '' : traceOf(simulation)).toBe('');
    },
  );

  test('has each story and twist, a healthy pair and a spread cluster under one of these seeds', () => {
    const worlds = FIRST_SEEDS.map((seed) => makeWorld(seed));
    const stories = new Set(worlds.flatMap((world) => (world.stories.length === 0 ? ['healthy'] : world.stories)));
    expect(stories).toEqual(new Set([...Object.keys(STORIES), 'vacancy', 'strays', 'healthy']));
    expect(new Set(worlds.map(({ twist }) => twist))).toEqual(new Set([...Object.keys(TWISTS), undefined]));
    expect(worlds.some(({ clusters }) => clusters.some(({ shards }) => shards > 1))).toBe(true);
  });

  test('breaks the promise when fills and seams are off', async () => {
    const rules: string[] = [];
    const seeds = Array.from({ length: 400 }, (_, i) => i + 1);
    for (const seed of seeds.filter((each) => makeWorld(each).stories.join() === 'kill').slice(0, 3)) {
      const { lapses } = await simulate(seed, { fill: { enabled: false, up: 'leader' }, seamWindowMs: 0 });
      rules.push(...lapses.map(({ rule }) => rule));
      if (rules.includes('gap')) break;
    }
    expect(rules).toContain('gap');
  });

  test('breaks the floor if the operator lets samples wait for a silent standby', async () => {
    const { violations } = await simulate(2_000_053, { isDefaultWindowChosen: true });
    expect(violations.map(({ rule }) => rule)).toContain('delayed');
  });

  test("goes plain if the log's clock steps back", async () => {
    const seed = JUMP_SEEDS.find((each) => {
      const { jump } = makeWorld(each);
      return jump?.clock === 'both' && jump.byMs < 0;
    });
    expect(await simulate(seed ?? NaN)).toMatchObject({ wentPlain: true, violations: [] });
  });

  test('is reproducible from its seed', async () => {
    const one = await simulate(3);
    const other = await simulate(3);
    expect(other.history.requests).toEqual(one.history.requests);
    expect(other.output.series).toEqual(one.output.series);
  });
});
