import { beforeAll, describe, expect, test } from '@jest/globals';
import { Random, testCases, testRuns, testSeed } from '@tandem/testing';

import { countOver, sum } from './expected.ts';
import { END, type Outcome, play, TROUBLES, worldOf } from './fleet.ts';
import type { Post } from './pager.ts';

const inWords = (posts: readonly Post[]): readonly string[] =>
  posts.map(({ at, name, cluster, isFiring, since }) => `${name} ${cluster} ${at} ${isFiring} since ${since}`).sort();
const changesOf = (pages: readonly Post[], name: string, cluster?: string): readonly Post[] =>
  pages.filter((page) => page.name === name && page.cluster === cluster);

describe.each(Array.from({ length: testRuns(1) }, (_, run) => testSeed() + run))('in the world of seed %d', (seed) => {
  const world = worldOf(new Random(seed));
  let calm: Outcome;
  beforeAll(async () => {
    calm = await play(world);
  });

  describe.each(testCases(2, Object.entries(TROUBLES)))('while a cluster %s', (trouble, linkOf) => {
    let troubled: Outcome;
    beforeAll(async () => {
      troubled = await play(world, linkOf(world));
    });

    test('the same is sent for the other clusters and the other tenant, at the same times', () => {
      const isOthers = ({ name, cluster }: Post): boolean =>
        cluster === 'shop' || (cluster === 'prod' && name !== 'FleetWave');
      expect(changesOf(calm.pages, 'Wave', 'prod').length).toBeGreaterThan(8);
      expect(inWords(troubled.posts.filter(isOthers))).toEqual(inWords(calm.posts.filter(isOthers)));
    });

    test('an alert across clusters pages for the others as ever, within 15 s', () => {
      const [before, after] = [calm, troubled].map(({ pages }) =>
        changesOf(pages, 'FleetWave', 'prod').filter(({ since }) => since < END - 90),
      );
      expect(after?.map(({ since, isFiring }) => [since, isFiring])).toEqual(
        before?.map(({ since, isFiring }) => [since, isFiring]),
      );
      expect(after?.filter(({ at, since, isFiring }) => isFiring && at > since + 15)).toEqual([]);
    });

    test('nothing pages that is not so, and what goes on is neither resolved nor paged again', () => {
      expect(troubled.pages.filter(({ name }) => name.startsWith('False'))).toEqual([]);
      for (const [name, cluster] of [['Always', 'edge'], ['FleetAlways']] as const)
        expect(changesOf(troubled.pages, name, cluster).map(({ isFiring }) => isFiring)).toEqual([true]);
    });

    test('an alert that concerns live clusters too pages as on the raw series, and names what it lacks', () => {
      const lacking = ({ pages }: Outcome): readonly Post[] =>
        pages.filter(({ name, isFiring }) => name.startsWith('Lacking') && isFiring);
      expect(lacking(calm)).toEqual([]);
      expect(lacking(troubled).filter(({ missing }) => missing !== 'edge')).toEqual([]);
      expect(lacking(troubled).length > 0 || (trouble !== 'dies' && world.until - world.from < 90)).toBe(true);
    });

    test('it pages only for what holds at the time, and is named by the alerts that lack it', () => {
      const waves = ['Wave', 'FleetWave'].flatMap((name) => changesOf(troubled.pages, name, 'edge'));
      // An episode lasts a minute, and a cluster that catches up is known to have done so 45 s later at most.
      expect(waves.filter(({ at, since, isFiring }) => isFiring && at > since + 105)).toEqual([]);
      const named = troubled.posts.filter(({ name, missing }) => name === 'FleetAlways' && missing === 'edge');
      expect(named.length > 0 || (trouble !== 'dies' && world.until - world.from < 90)).toBe(true);
    });

    if (trouble.includes('backlog')) {
      test('its own rules record what they would have', () => {
        // Dedup may take the last scrape before the cut from the standby, so the test computes from what dedup wrote.
        const series = [...troubled.deduped].flatMap(([name, points]) => (name.startsWith('x edge ') ? [points] : []));
        for (const [name, oracle] of Object.entries({ 'own_sum edge': sum, 'own_count edge': countOver(3 * 3600) })) {
          const [before, after] = [calm, troubled].map(({ recorded }) =>
            [...(recorded.get(name) ?? [])].filter(([at]) => at <= END - 60),
          );
          expect(before?.length).toBeGreaterThan(40);
          expect(after).toEqual(before?.map(([at]) => [at, oracle(series, at)]));
        }
      });
    }
  });
});
