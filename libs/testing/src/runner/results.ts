import { laneOfFile } from './lanes.ts';

/** The outcome of a test file or of a static check. */
export interface Result {
  readonly name: string;
  readonly durationMs: number;
  /** A test file's CPU time, with the processes that it started. Shared servers and containers do not count. */
  readonly cpuMs?: number | undefined;
  /** The number of tests that passed. */
  readonly passed: number;
  /** The names of the tests that failed, and of those that were skipped. */
  readonly failed: readonly string[];
  readonly skipped: readonly string[];
  /** The names of the tests that failed at first, and passed when their file ran again. */
  readonly flaky?: readonly string[];
}

/** The result of something that failed without running a test. */
export function failure(name: string, reason: string): Result {
  return { name, durationMs: 0, passed: 0, failed: [reason], skipped: [] };
}

export function hasFailed(results: readonly Result[]): boolean {
  return results.some(({ failed }) => failed.length > 0);
}

/**
 * Gives each failed file of real processes a second run, one at a time, because its neighbours may have starved it. A
 * unit file has its own clock, so its first result stands. Returns the results that count.
 */
export async function withSecondRuns(
  results: readonly Result[],
  runAgain: (name: string) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const settled: Result[] = [];
  for (const first of results) {
    const lane = laneOfFile(first.name);
    const mayRunAgain = lane !== undefined && lane !== 'unit';
    const second = mayRunAgain && hasFailed([first]) ? await runAgain(first.name) : [];
    if (second.length === 0) settled.push(first);
    else settled.push(...(hasFailed(second) ? second : second.map((result) => ({ ...result, flaky: first.failed }))));
  }
  return settled;
}
