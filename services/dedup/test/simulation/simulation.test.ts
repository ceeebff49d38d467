import { describe, expect, test } from '@jest/globals';

import { failuresOf, simulate } from './simulation.ts';
import { traceOf } from './trace.ts';
import { isGap } from './verdict.ts';
import { makeWorld } from './world/make-world.ts';
import { STORIES } from './world/stories.ts';
import { TWISTS } from './world/twists.ts';
import { isSingle } from './world/world.ts';

/** Use `npm run simulate` to try others. */
const SEEDS = Array.from({ length: 48 }, (_, i) => 1_000_001 + i);

describe('a simulated world', () => {
  test.each(SEEDS)(
    'with seed %i holds the floor, and is in nothing worse than the tracker if it is weekly',
    async (seed) => {
      const simulation = await simulate(seed);
      expect(failuresOf(simulation).length === 0 ? '' : traceOf(simulation)).toBe('');
    },
  );

  test('has each story and twist, and each kind of cluster, under one of these seeds', () => {
    const worlds = SEEDS.map((seed) => makeWorld(seed));
    const stories = new Set(worlds.flatMap((world) => (world.stories.length === 0 ? ['healthy'] : world.stories)));
    expect(stories).toEqual(new Set([...Object.keys(STORIES), 'vacancy', 'strays', 'healthy']));
    expect(new Set(worlds.map(({ twist }) => twist))).toEqual(new Set([...Object.keys(TWISTS), undefined]));
    expect(worlds.some(({ jump }) => jump !== undefined)).toBe(true);
    const clusters = worlds.flatMap((world) => world.clusters);
    expect(clusters.some(({ shards }) => shards > 1)).toBe(true);
    expect(clusters.some(isSingle)).toBe(true);
  });

  test('has a gap only behind the tracker if the elected replica is killed', async () => {
    const { world, lapses, trackerLapses } = await simulate(72, { isQuick: true });
    expect(world.stories).toEqual(['kill']);
    expect(trackerLapses.some(({ rule }) => isGap(rule))).toBe(true);
    expect(lapses).toEqual([]);
  });

  test('keeps the samples that were overtaken after an outage, of a pair and of a single sender', async () => {
    const { world, overtaken } = await simulate(1102, { isQuick: true });
    expect(world.clusters.flatMap(({ replicas }) => replicas).every(({ sharesBacklog }) => sharesBacklog)).toBe(true);
    expect(overtaken.samples).toBeGreaterThan(0);
    expect(overtaken.kept).toBe(overtaken.samples);
  });

  test('is reproducible from its seed', async () => {
    const one = await simulate(3);
    const other = await simulate(3);
    expect(other.history.requests).toEqual(one.history.requests);
    expect(other.output.series).toEqual(one.output.series);
  });
});
