import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { FingerprintMap } from '../src/values/fingerprint-map.ts';

/** Uses few fingerprints with many collisions. A number sets an id, `undefined` looks it up and `null` removes it. */
const step = fc.record({
  high: fc.integer({ min: -3, max: 3 }),
  low: fc.integer({ min: -2, max: 2 }).map((low) => low * 4096),
  number: fc.oneof(fc.integer({ min: -1, max: 100 }), fc.constantFrom(undefined, null)),
});

test('series are found by their fingerprints, in any order, until they are removed', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const map = new FingerprintMap();
      const model = new Map<string, number>();
      for (const { high, low, number } of steps) {
        const key = `${high} ${low}`;
        if (number === null) {
          const removed = model.get(key);
          map.prune((each) => each === removed);
          for (const [other, each] of [...model]) if (each === removed) model.delete(other);
        } else if (number !== undefined) {
          map.set(high, low, number);
          model.set(key, number);
        }
        expect([map.get(high, low), map.size]).toEqual([model.get(key), model.size]);
      }
    }),
  );
});

test('the map grows and reuses the space of removed series', () => {
  const map = new FingerprintMap();
  for (let round = 0; round < 10; round++) {
    for (let number = 0; number < 5000; number++) map.set(round, number * 7, number);
    expect([map.size, map.get(round, 7 * 4999), map.get(round, 3)]).toEqual([5000, 4999, undefined]);
    map.prune((number) => number !== 0);
    expect([map.size, map.get(round, 0), map.get(round, 7)]).toEqual([1, 0, undefined]);
    map.prune(() => true);
  }
});
