import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { MatcherSet } from '../../src/series/matcher-set.ts';
import { createMatcher, type Matcher } from '../../src/series/matcher.ts';

function memberOf(pattern: string): { readonly matcher: Matcher } {
  const matcher = createMatcher('=~', 'a', pattern);
  if (!matcher.ok) throw new Error(matcher.error);
  return { matcher: matcher.value };
}

test('a set agrees with its matchers as they come and go', async () => {
  const part = fc.constantFrom('a', '[ab]', '.*', '|', '(a|bb)', 'b+', '(?i)A', '(?s:.)', '\\b', '$', '^', 'é?');
  const pattern = fc.array(part, { maxLength: 4 }).map((parts) => parts.join(''));
  const values = ['', 'a', 'A', 'b', 'ab', 'abb', 'a b', 'a\n', 'aé'];
  await fc.assert(
    fc.property(fc.array(fc.tuple(pattern, fc.nat(60)), { minLength: 10, maxLength: 20 }), (steps) => {
      const set = new MatcherSet<ReturnType<typeof memberOf>>();
      const kept: ReturnType<typeof memberOf>[] = [];
      for (const [text, removed] of steps) {
        const member = memberOf(text);
        kept.push(member);
        set.add(member);
        for (const gone of kept.splice(removed, 1)) set.delete(gone);
        expect(values.map((value) => [...set.matching(value)])).toEqual(
          values.map((value) => kept.filter(({ matcher }) => matcher.matches(value))),
        );
      }
    }),
    { numRuns: 25 },
  );
});

test('more patterns than one automaton takes are all found', () => {
  const set = new MatcherSet<ReturnType<typeof memberOf>>();
  const members = Array.from({ length: 700 }, (_, id) => memberOf(`(?i).*host-${id}[a-z]`));
  for (const member of members) set.add(member);
  for (const [id, member] of members.entries()) expect([...set.matching(`x.HOST-${id}a`)][0]).toBe(member);
  for (const member of members) set.delete(member);
  expect(set.size).toBe(0);
  expect([...set.matching('host-1a')]).toEqual([]);
});
