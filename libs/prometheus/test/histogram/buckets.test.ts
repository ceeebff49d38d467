import { expect, test } from '@jest/globals';

import { exponentialBound } from '../../src/histogram/buckets.ts';

test.each([
  [0, 0, 1],
  [1, 0, 2],
  [-2, 0, 0.25],
  [3, -1, 64],
  [-1, -4, 2 ** -16],
  [1, 1, 2 * 0.7071067811865475],
  [1, 8, 2 * 0.5013556375251013],
  [129, 8, 2 * 0.7090239421602076],
  [-1, 8, 0.9972960560854698],
])('bucket %i of schema %i ends at %d, bit for bit like in Prometheus', (index, schema, bound) => {
  expect(exponentialBound(index, schema)).toBe(bound);
});

test('the last finite bucket ends at the largest double, and the next at infinity', () => {
  for (const schema of [-4, 0, 8]) {
    const index = 1024 * 2 ** schema;
    expect(exponentialBound(index, schema)).toBe(Number.MAX_VALUE);
    expect(exponentialBound(index + 1, schema)).toBe(Infinity);
  }
});

test('bounds ascend, and each schema includes the bounds of lower schemas', () => {
  for (let index = -600; index < 600; index++) {
    expect(exponentialBound(index, 8)).toBeGreaterThan(exponentialBound(index - 1, 8));
    for (let schema = -1; schema < 8; schema++) {
      expect(exponentialBound(index * 2, schema + 1)).toBe(exponentialBound(index, schema));
    }
  }
});
