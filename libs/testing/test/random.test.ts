import { afterEach, expect, test } from '@jest/globals';

import { testCases } from '../src/random.ts';

const CASES = ['a', 'b', 'c', 'd'];
const runsBefore = process.env['TANDEM_RUNS'];

afterEach(() => {
  if (runsBefore === undefined) delete process.env['TANDEM_RUNS'];
  else process.env['TANDEM_RUNS'] = runsBefore;
});

test.each([
  ['1', 1, ['a']],
  ['1', 2, ['a', 'c']],
  ['1', 9, CASES],
  ['2', 1, CASES],
])('with TANDEM_RUNS=%s, %d quick cases are %j', (runs, quick, picked) => {
  process.env['TANDEM_RUNS'] = runs;
  expect(testCases(quick, CASES)).toEqual(picked);
});
