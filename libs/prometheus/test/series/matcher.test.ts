import { expect, test } from '@jest/globals';

import { createMatcher, patternSizeProblem } from '../../src/series/matcher.ts';

test.each([
  ['host-5-.*', [['host-5-']]],
  ['foo|bar', [['foo', 'bar']]],
  ['db-.*-eu', [['db-'], ['-eu']]],
  ['(?i)foo', []],
  ['foo|.+', []],
  ['(foo)?', []],
])('a value that matches %s must contain %j', (pattern, requiredTexts) => {
  expect(createMatcher('=~', 'a', pattern)).toMatchObject({ value: { requiredTexts } });
  expect(createMatcher('!~', 'a', pattern)).toMatchObject({ value: { requiredTexts: [] } });
});

test.each([
  ['a thousand host names', [Array.from({ length: 1000 }, (_, i) => `host-${i}\\.example\\.org`).join('|')], false],
  ['an address', [String.raw`(\d{1,3}\.){3}\d{1,3}`], false],
  ['ten thousand small ones', new Array<string>(10_000).fill('(a+)+b'), true],
  ['a short pattern with many repetitions', ['a{1000}'.repeat(100)], true],
  ['a group with a parenthesis in a class', [`(${'a'.repeat(500)}[(]){1000}`], true],
  ['wide case-insensitive ranges', [`(?i)${'[B-\\x{1E942}]'.repeat(600)}`], true],
  ['a long group that is repeated', [`(${'ab'.repeat(100)}){1,1000}`], true],
])('the size limit is checked without compiling: %s', (_, patterns, isRefused) => {
  expect(patternSizeProblem(patterns) !== undefined).toBe(isRefused);
});
