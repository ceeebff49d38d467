import { expect, test } from '@jest/globals';
import type { RuleSet } from '@tandem/records';

import { type Listing, wantedSets } from '../src/sets/rule-set.ts';

const FILE = { name: 'a:/rules/x.yml', tenant: 'a', isPerCluster: false, problem: null };
const STORED: RuleSet = { ...FILE, origin: 'a:/rules/*', text: 'good', storedNames: {} };
const PATTERN = { origin: STORED.origin, tenant: 'a' };
const listed = (...texts: string[]): Listing => ({
  ...PATTERN,
  state: 'listed',
  offers: texts.map((text) => ({ ...FILE, text })),
});

test.each<[string, readonly Listing[], readonly Partial<RuleSet>[]]>([
  ['a good version replaces it', [listed('better')], [{ text: 'better', problem: null }]],
  ['a bad version leaves it, with the problem', [listed('bad')], [{ text: 'good', problem: 'wrong' }]],
  ['it goes with its file', [listed()], []],
  ['it goes with its pattern', [], []],
  [
    'it stays while a new pattern is being read',
    [{ ...PATTERN, origin: 'a:/rules/x.yml', state: 'pending' }],
    [STORED],
  ],
  [
    'it stays while its origin fails',
    [{ ...PATTERN, state: 'failed', problem: 'away' }],
    [STORED, { name: PATTERN.origin, text: null, problem: 'away' }],
  ],
])('a stored rule set: %s', (_, listings, expected) => {
  const wanted = wantedSets(new Map([[STORED.name, STORED]]), listings, ({ text }) =>
    text === 'bad' ? 'wrong' : null,
  );
  expect([...wanted.values()]).toMatchObject([...expected]);
});
