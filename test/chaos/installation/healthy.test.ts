import { describe, expect, test } from '@jest/globals';
import { Excuses } from '@tandem/testing';

import { type Arrivals, record } from './arrivals.ts';
import { compareHealthyPhase } from './healthy.ts';
import { PROD, SHORT_PLAN } from './plan.ts';

/** The second of a sample, with its value. */
type Point = readonly [second: number, value: number | 'stale'];

const SCRAPES = Array.from({ length: 20 }, (_, scrape): Point => [3 * scrape, 1]);
const OF_STANDBY = SCRAPES.map(([second]): Point => [second + 1, 1]);

function arrivalsOf(byName: Readonly<Record<string, readonly Point[]>>): Arrivals {
  const arrivals: Arrivals = new Map();
  for (const [name, points] of Object.entries(byName)) {
    for (const [second, value] of points) {
      const stale = value === 'stale';
      const samples = [{ timestampMs: second * 1000, value: stale ? NaN : value, stale }];
      record(arrivals, [{ labels: { __name__: name, cluster: 'prod', job: 'app' }, samples }], second * 1000 + 100);
    }
  }
  return arrivals;
}

/** The plain way has {@link SCRAPES}, and the healthy phase ends at 50 s. */
function differences(inTandem: readonly Point[], up: readonly Point[] = SCRAPES, excuses = new Excuses()): string[] {
  const phase = compareHealthyPhase(
    {
      plan: { ...SHORT_PLAN, clusters: [PROD] },
      healthyUntilMs: 50_000,
      sent: new Map([
        ['prod/a', arrivalsOf({ up, load: SCRAPES })],
        ['prod/b', arrivalsOf({ load: OF_STANDBY })],
      ]),
      stored: { plain: arrivalsOf({ load: SCRAPES }), tandem: arrivalsOf({ load: inTandem }) },
    },
    excuses,
  );
  return phase.differences.map(({ onlyIn, sample }) => `${sample.timestampMs / 1000} in ${onlyIn}`);
}

describe('the comparison of the healthy phase', () => {
  test('finds a lost sample, another value, a sample too many and an invented marker', () => {
    expect(differences(SCRAPES)).toEqual([]);
    expect(differences(SCRAPES.toSpliced(2, 1))).toEqual(['6 in plain']);
    expect(differences(SCRAPES.with(2, [6, 2]))).toEqual(['6 in plain', '6 in tandem']);
    expect(differences([...SCRAPES, [7, 1], [8, 'stale']])).toEqual(['7 in tandem', '8 in tandem']);
  });

  test('ends with the phase', () => {
    expect(differences([...SCRAPES, [52, 1]])).toEqual([]);
  });

  test.each([
    ['failed', SCRAPES.with(2, [6, 0])],
    ['skipped', SCRAPES.toSpliced(2, 1)],
  ])('excuses a fill where the elected replica %s a scrape, and no other', (_, up) => {
    expect(differences([...SCRAPES, [7, 1], [31, 1]], up)).toEqual(['31 in tandem']);
  });

  test("lets only the standby's scrape replace one around a hiccup, and counts that", () => {
    const up = SCRAPES.with(2, [6, 0]);
    expect(differences(SCRAPES.toSpliced(3, 1), up)).toEqual(['9 in plain']);
    expect(differences([...SCRAPES, [8, 1]], up)).toEqual(['8 in tandem']);
    const excuses = new Excuses();
    expect(differences(SCRAPES.with(3, [10, 1]), up, excuses)).toEqual([]);
    expect(excuses.lines).toEqual([expect.stringMatching(/^2 × .* a standby stood in/u)]);
  });
});
