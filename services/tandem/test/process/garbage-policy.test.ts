import { expect, it } from '@jest/globals';

import { affordablePercent, GarbagePolicy } from '../../src/process/garbage-policy.ts';

it('lets the heap grow freely only while the process has been busy for a second', () => {
  const policy = new GarbagePolicy();
  const growthAt = (atMs: number, cpuMs: number, youngMiB: number) =>
    policy
      .flagsFor({ atMs, cpuMs, youngBytes: youngMiB * 1_048_576 })
      .match(/\d+/g)
      ?.join(' ');
  expect(growthAt(0, 0, 4)).toBe('100 2');
  expect(growthAt(500, 500, 8)).toBe('100 1');
  expect(growthAt(1000, 1000, 8)).toBe('200 2');
  expect(growthAt(3000, 1400, 32)).toBe('100 1');
});

it.each([
  [0, 50, 100],
  [900, 2000, 100],
  [900, 450, 50],
  [900, -10, 20],
])('lets a state of %d with %d to spare grow by %d percent', (state, left, percent) => {
  const flags = new GarbagePolicy().flagsFor({ atMs: 0, cpuMs: 0, youngBytes: 0 }, affordablePercent(state, left));
  expect(flags).toContain(`--heap-growing-percent=${percent} `);
});
