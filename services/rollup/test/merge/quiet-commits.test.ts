import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import type { RecordBatch } from '@tandem/log';
import type { PlannedGroup } from '@tandem/rules/groups';
import { sleep } from '@tandem/runtime/time';

import { QuietCommits } from '../../src/merge/quiet-commits.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Returns the seconds at which a partition commits. Its partials come at a group's interval, for a minute. */
async function commitsOf(intervalSeconds: number, resultsAt: readonly number[] = []): Promise<readonly number[]> {
  const intervalMs = intervalSeconds * 1000;
  const quiet = new QuietCommits([{ group: { intervalMs } } as PlannedGroup], 20_000);
  const startMs = performance.now();
  const seconds = (): number => (performance.now() - startMs) / 1000;
  async function* partials(): AsyncGenerator<RecordBatch> {
    while (seconds() < 60 && (await sleep(intervalMs)))
      yield { topic: 'partials', partition: 0, records: [], nextOffset: 0, end: 0 };
    await sleep(60_000);
  }
  const commits: number[] = [];
  const run = async (): Promise<void> => {
    for await (const batch of quiet.withPauses(partials())) {
      if (resultsAt.includes(seconds())) quiet.noteNews();
      if (batch === 'pause' || quiet.isDue()) commits.push(seconds());
    }
  };
  await Promise.all([run(), jest.advanceTimersByTimeAsync(120_000)]);
  return commits;
}

test('a partition without results commits rarely, and soon after its partials have stopped', async () => {
  expect(await commitsOf(5)).toEqual([5, 25, 45, 66]);
});

test('a result is committed at once', async () => {
  expect(await commitsOf(5, [30])).toEqual([5, 25, 30, 35, 55, 66]);
});

test('the progress of a slow group is never put off', async () => {
  expect(await commitsOf(15)).toEqual([15, 30, 45, 60]);
});
