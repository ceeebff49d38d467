import { describe, expect, test } from '@jest/globals';

import type { Sample, Samples } from '../../harness/data/samples.ts';
import { NEWEST_COMMIT } from './old-build.ts';
import { judgeRollout, type RolloutRun } from './rollout-judge.ts';
import { Scrapes } from './scrapes.ts';

const scrapes = new Scrapes(1000, { count: 4 });
const PAGES = ['Notified firing', 'Notified resolved'];
const RESULTS = [12, 24, 36, 48].map((value, at) => ({ timestampMs: (at + 1) * 1000, value }));
const WHOLE: Readonly<Record<string, Samples>> = {
  prod: scrapes.expected(),
  wide: scrapes.expected(),
  '': new Map([['rule', RESULTS]]),
};

/** Returns the series that take the place of one. */
type Damage = (samples: readonly Sample[]) => readonly (readonly Sample[])[];

function storeWith(damaged: string, damage: Damage, disorder: readonly string[] = []): RolloutRun['store'] {
  const changed: Samples = new Map(
    [...(WHOLE[damaged] ?? [])].flatMap(([series, samples]) =>
      damage(samples).map((own, at) => [series + '+'.repeat(at), own] as const),
    ),
  );
  return { disorder, samples: (cluster) => (cluster === damaged ? undefined : WHOLE[cluster]) ?? changed };
}

function verdictOf(changes: Partial<RolloutRun>): {
  readonly kinds: readonly string[];
  readonly excuses: readonly string[];
} {
  const store = storeWith('', (samples) => [samples]);
  const { lines, excuses } = judgeRollout({
    commit: NEWEST_COMMIT,
    scrapes,
    store,
    rolledUpMs: 4000,
    pages: PAGES,
    duePages: PAGES,
    ...changes,
  });
  return { kinds: lines.map((line) => line.split(':')[0] ?? ''), excuses: excuses.lines };
}

describe.each([NEWEST_COMMIT, '3a42f4e'] as const)('the judge of an upgrade from %s', (commit) => {
  test('passes a whole run without an excuse', () => {
    expect(verdictOf({ commit })).toEqual({ kinds: [], excuses: [] });
  });

  test.each<[string, Damage]>([
    ['a lost sample', (samples) => [samples.toSpliced(1, 1)]],
    ['an early end', (samples) => [samples.slice(0, -1)]],
    ['a lost series', () => []],
    ['a doubled series', (samples) => [samples, samples]],
    ['values that are 5 % off', (samples) => [samples.map((sample) => ({ ...sample, value: sample.value * 1.05 }))]],
  ])('finds %s among the scrapes and among the roll-ups', (_, damage) => {
    expect(verdictOf({ commit, store: storeWith('wide', damage) }).kinds).toEqual(['not the samples that were sent']);
    expect(verdictOf({ commit, store: storeWith('', damage) }).kinds).toEqual(['not the results of the rule']);
  });

  test.each([
    ['lost', PAGES.slice(1)],
    ['doubled', ['Notified firing', ...PAGES]],
    ['silenced', [...PAGES, 'Silenced firing']],
  ])('finds a %s page', (_, pages) => {
    expect(verdictOf({ commit, pages }).kinds).toEqual(['not the pages that were due']);
  });
});

test('a repeat is counted as an excuse for an early build, and is a finding for the newest release', () => {
  const store = storeWith('', (samples) => [[...samples, ...samples.slice(-1)]], ['rule at 4000']);
  expect(verdictOf({ store })).toEqual({ kinds: ['stored twice or out of order'], excuses: [] });
  expect(verdictOf({ store, commit: '7b0213ac' })).toEqual({
    kinds: [],
    excuses: ['1 × a sample that was sent again beside an early build'],
  });
});
