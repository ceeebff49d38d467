import { expect, test } from '@jest/globals';

import { type Verdict, verdictOf } from './verdict.ts';

const ALERT = '{rate="100.0"}';

test.each<[string, string, Verdict]>([
  ['a lost alert', '', 'different'],
  ['a doubled alert', `${ALERT}, ${ALERT}`, 'different'],
  ['a rate that is 5 % off', '{rate="105.0"}', 'different'],
  ['another last digit', '{rate="100.00000000000001"}', 'equal but for rounding in a text'],
])("promtool's complaint about %s gets its verdict", (_, ours, verdict) => {
  expect(verdictOf({ hasFailed: false }, [`exp:[${ours}], \n  got:[${ALERT}]`])).toBe(verdict);
});

test('a rule that fails only in Tandem is different', () => {
  expect(verdictOf({ hasFailed: true }, [])).toBe('different');
});
