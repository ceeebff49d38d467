import { expect, test } from '@jest/globals';
import fc from 'fast-check';

import { testSeed } from '../../src/random.ts';

test('a property that names no seed runs with the seed of the run', () => {
  expect(fc.check(fc.property(fc.nat(), () => true)).seed).toBe(testSeed());
});
