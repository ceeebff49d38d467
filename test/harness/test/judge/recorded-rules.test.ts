import { expect, test } from '@jest/globals';

import { differences } from '../../judge/recorded-rules.ts';

const RIGHT = { 'a@1000': 100, 'a@2000': 100 };

test.each<[string, Record<string, number>, string[]]>([
  ['rounding', { ...RIGHT, 'a@1000': 100 + 1e-11 }, []],
  ['a lost result', { 'a@1000': 100 }, ['a@2000: NaN, not 100']],
  ['a doubled series', { ...RIGHT, 'b@1000': 100 }, ['b@1000: 100, not NaN']],
  ['a rate that is 5 % off', { 'a@1000': 95, 'a@2000': 95 }, ['a@1000: 95, not 100', 'a@2000: 95, not 100']],
])('the comparison of recorded values is right about %s', (_, recorded, expected) => {
  expect(differences(new Map(Object.entries(recorded)), new Map(Object.entries(RIGHT)), 1e-11)).toEqual(expected);
});
