import { expect, test } from '@jest/globals';
import { testSeed } from '../../src/random.ts';
import fc from 'fast-check';

test('a property that names no seed runs with the seed of the run', () => {
  expect(fc.check(fc.property(fc.nat(), () => true)).seed).toBe(testSeed());
});
