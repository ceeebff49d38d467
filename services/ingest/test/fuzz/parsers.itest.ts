import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { runToEnd, testRuns } from '@tandem/testing';

const RUNS = testRuns(60);
/** Inputs of this size stay far below the caps, unless their cost grows with the square or multiplies. */
const ROOM_BYTES = 400_000;

test('no mutated input breaks a parser or a later stage, under caps on memory and time', async () => {
  const main = join(import.meta.dirname, 'main.ts');
  const args = [
    '--max-old-space-size=192',
    '--no-warnings',
    '--conditions=@tandem/source',
    main,
    String(RUNS),
    String(ROOM_BYTES),
  ];
  const { exit, output } = await runToEnd({ name: 'fuzz', command: process.execPath, args });
  expect(exit.code === 0 ? '' : output.slice(-3000)).toBe('');
  const { outcomes } = JSON.parse(/^\{.*/mu.exec(output)?.[0] ?? '') as { outcomes: Record<string, object> };
  const reached = Object.values(outcomes).map((counts) => Object.keys(counts).toSorted().join());
  expect(new Set(reached)).toEqual(new Set(['refused,taken']));
});
