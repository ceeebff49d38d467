import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { prometheus3, testSeed, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { DAMAGES, Fleet, type Outcome, REFERENCES } from './fleet/fleet.ts';
import { upTo } from './fleet/shapes.ts';

const withStores = await requires(prometheus3, victoriaMetrics);
const TIMEOUT_MS = 3_600_000;

withStores('the verdicts on 100,000 series', () => {
  const fleet = new Fleet(1, testSeed());
  const referencesAt = (turn: number): string => REFERENCES[turn % REFERENCES.length] ?? '';
  const print = (what: string, outcomes: readonly Outcome[]): void => {
    const count = (code: number): number => outcomes.filter(({ exitCode }) => exitCode === code).length;
    process.stdout.write(
      `${what}, ${fleet.shapes.length} series: ${count(0)} pass, ${count(1)} fail, ${count(3)} unknown\n`,
    );
  };
  beforeAll(() => fleet.start(), TIMEOUT_MS);
  afterAll(() => fleet.stop());

  test(
    'none of 30 healthy runs fails, and those with both replicas pass',
    async () => {
      const outcomes: Outcome[] = [];
      for (const at of upTo(30)) outcomes.push(await fleet.compare(referencesAt(at)));
      print('healthy', outcomes);
      expect(
        outcomes.filter(({ exitCode }, at) => (referencesAt(at) === 'a b' ? exitCode !== 0 : exitCode === 1)),
      ).toEqual([]);
    },
    TIMEOUT_MS,
  );

  test(
    'at least 95 of 100 damages fail, and every lost metric, job or target does',
    async () => {
      const outcomes: Outcome[] = [];
      for (const at of upTo(100))
        outcomes.push(await fleet.compare(referencesAt(Math.floor(at / DAMAGES.length)), DAMAGES[at % DAMAGES.length]));
      print('damaged', outcomes);
      const missed = outcomes.filter(({ exitCode }) => exitCode !== 1);
      expect(missed.filter(({ text }) => /^lost (?:metric|job|target)/u.test(text))).toEqual([]);
      expect(missed.slice(5)).toEqual([]);
    },
    TIMEOUT_MS,
  );
});
