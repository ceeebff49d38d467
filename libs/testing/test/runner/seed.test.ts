import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { testSeed } from '../../src/random.ts';

test('a property that names no seed runs with the seed of the run', async () => {
  await expect(fc.assert(fc.property(fc.nat(), () => false))).rejects.toThrow(`seed: ${testSeed()},`);
});
