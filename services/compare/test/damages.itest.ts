import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { prometheus3, testSeed, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { type Damage, Fleet, REFERENCES } from './fleet/fleet.ts';

const withStores = await requires(prometheus3, victoriaMetrics);
/** The sample leaves out most series, as it does in a real cluster. */
const SAMPLE = 50;

withStores('a small cluster with restarts and churn', () => {
  const fleet = new Fleet(0.01, testSeed());
  beforeAll(() => fleet.start());
  afterAll(() => fleet.stop());

  test.each(REFERENCES)('a healthy store does not fail against %s', async (references) => {
    const { text } = await fleet.compare(references, undefined, SAMPLE);
    expect(text).toMatch(references === 'a b' ? /^PASS/mu : /^(?:PASS|UNKNOWN: no fault)/mu);
  });

  test.each<readonly [Damage, string, string]>([
    ['lost metric', 'old', 'store has nothing of 1 metric'],
    ['lost job', 'a', 'store has nothing of 1 job'],
    ['lost target', 'a b', 'Missing from store'],
    ['lost minute', 'a b', 'Gaps in store'],
    ['doubled job', 'a b', 'Doubled in store'],
    ['wrong values', 'a', 'Different in store'],
  ])('"%s" fails against %s', async (damage, references, words) => {
    expect(await fleet.compare(references, damage, SAMPLE)).toEqual({
      exitCode: 1,
      text: expect.stringContaining(words),
    });
  });
});
