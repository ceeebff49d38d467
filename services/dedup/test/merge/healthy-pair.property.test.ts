// The oracle is the plain way: the elected replica's requests without the replica label.
import { expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { play, type Stored } from '../play/play.ts';
import { background, LASTING } from '../play/shapes.ts';
import { playHealthy } from './healthy-pair.ts';

const SEEDS = Array.from({ length: testRuns(36) }, (_, n) => 1000 * testSeed() + n);

/** These seeds give rare timings that dedup could take for a missed scrape, such as two slow jobs writing one `up`. */
const RARE_SEEDS = [
  1073, 1138, 1186, 1256, 1362, 1439, 1539, 1612, 2211, 31_337_002_025, 31_337_002_076, 31_337_002_125, 73_418_206_037,
  73_418_206_123, 20_270_317_030, 9_152_678_042, 75_963_468_074, 63_682_782_062,
];

const text = ({ series, at, value }: Stored): string => `${series} ${at} ${value}`;
const withArrival = (sample: Stored): string => `${text(sample)} at ${sample.arrivedAt}`;

test.each([...RARE_SEEDS, ...SEEDS])(
  'the store gets what the elected replica of healthy pair %i sent, and at once',
  async (seed) => {
    const { sent, stored } = await playHealthy(seed);
    // A standby may be the first to reach a target that has been down. vmagent repeats timestamps of a series' own.
    const isOfWell = ({ labels }: Stored): boolean => labels['job']?.startsWith('down') !== true;
    const plain = Map.groupBy(sent.a.filter(isOfWell), text)
      .values()
      .flatMap((copies) => copies.slice(0, 1));
    expect(stored.filter(isOfWell).map(withArrival).toSorted()).toEqual([...plain].map(withArrival).toSorted());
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
