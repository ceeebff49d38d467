import { expect, test } from '@jest/globals';
import type { Matcher } from '@tandem/prometheus/series';
import * as fc from 'fast-check';

import { SilenceIndex } from '../../src/silences/silence-index.ts';
import { SilenceTable } from '../../src/silences/silence-table.ts';
import { type Silence, silenceMatches } from '../../src/silences/silence.ts';
import { matcher } from '../fixtures.ts';

function silenceOf(id: number, ...matcherSets: readonly (readonly Matcher[])[]): Silence {
  return {
    id: String(id),
    matcherSets,
    startsAtMs: 0,
    endsAtMs: 9,
    updatedAtMs: 0,
    createdBy: '',
    comment: '',
    annotations: new Map(),
  };
}

test('the index agrees with a full scan as silences are added and removed', async () => {
  const pattern = fc.array(fc.constantFrom('a', 'b', 'ab', '.*', '|', '(a|bb)', '(ab)?', 'b+', '(?i:A)'), {
    maxLength: 4,
  });
  const anyMatcher = fc
    .tuple(fc.constantFrom('=', '=~', '=~', '!=', '!~'), fc.constantFrom('x', 'y'), pattern)
    .map(([type, name, parts]) => matcher(type, name, parts.join('')));
  const sets = fc.array(fc.array(anyMatcher, { minLength: 1, maxLength: 2 }), { minLength: 1, maxLength: 2 });
  const values = ['', 'a', 'b', 'ab', 'abb', 'bab'];
  const alerts = values.flatMap((x) =>
    values.map((y) => new Map(Object.entries({ x, y }).filter(([, value]) => value !== ''))),
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(sets, fc.nat(20))), (steps) => {
      const index = new SilenceIndex();
      const kept = new Array<Silence>();
      const ids = (found: Iterable<Silence>): string =>
        Array.from(new Set(found), ({ id }) => id)
          .sort()
          .join();
      for (const [id, [matcherSets, removed]] of steps.entries()) {
        const silence = silenceOf(id, ...matcherSets);
        kept.push(silence);
        index.put(silence);
        for (const gone of kept.splice(removed, 1)) index.delete(gone);
        expect(alerts.map((alert) => ids(index.matching(alert)))).toEqual(
          alerts.map((alert) => ids(kept.filter((one) => silenceMatches(one, alert)))),
        );
      }
    }),
  );
});

test.each([
  ['on values that contain its literal', '', 20],
  ['on no value if it has no literal, and many others have none', '(?i)', 0],
])('a regular expression is tried by itself %s', (_, flags, expected) => {
  const table = new SilenceTable();
  let tries = 0;
  for (let id = 0; id < 50; id++) {
    const made = matcher('=~', 'instance', `${flags}host-${id}-.*`);
    const matches = (value: string): boolean => {
      tries += value === '' ? 0 : 1;
      return made.matches(value);
    };
    table.put(silenceOf(id, [{ ...made, matches }]));
  }
  for (let alert = 0; alert < 200; alert++) {
    expect(table.silencedBy(String(alert), new Map([['instance', `host-${alert % 20}-a`]]), 1)).toEqual([
      String(alert % 20),
    ]);
  }
  expect(tries).toBe(expected);
});
