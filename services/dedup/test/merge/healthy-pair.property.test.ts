import { setMaxListeners } from 'node:events';

import { expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { play } from '../play/play.ts';
import { background, LASTING } from '../play/shapes.ts';
import { departuresOf, text } from './healthy-pair.ts';

// The simulated log adds an abort listener for each wait.
setMaxListeners(0);

const SEEDS = Array.from({ length: testRuns(36) }, (_, n) => 1000 * testSeed() + n);

/** These seeds give rare timings that dedup could take for a missed scrape, such as two slow jobs writing one `up`. */
const RARE_SEEDS = [1073, 1138, 1186, 1256, 1362, 1439, 1539, 1612, 2211, 31_337_002_025, 31_337_002_076];

test.each([...new Set([...SEEDS, ...RARE_SEEDS])])(
  'the store gets what the elected replica of healthy pair %i sent, and at once',
  async (seed) => {
    expect(await departuresOf(seed)).toEqual([]);
  },
);

const OUTAGES = SEEDS.slice(0, testRuns(1)).flatMap((seed) =>
  [20, 100, 200, 340, 400].map((seconds) => [seed, seconds] as const),
);

test.each(OUTAGES)('healthy pair %i passes untouched through an outage of Tandem of %i s', async (seed, seconds) => {
  const random = new Random(seed);
  const loops = Object.values(LASTING).flatMap((shape, n) => shape(random.fork(), n, random.pick([15, 30])));
  const outage = [130, 130 + seconds] as const;
  const { sent, stored } = await play({ seconds: outage[1] + 90, loops: [...background(), ...loops], outage }, 2);
  expect(stored.map(text).toSorted()).toEqual(sent.a.map(text).toSorted());
});
