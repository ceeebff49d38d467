/** The outcome of a test file or of a static check. */
export interface Result {
  readonly name: string;
  readonly durationMs: number;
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
 * Gives each failed test file a second run, one at a time, and returns the results that count.
 *
 * @param runAgain returns nothing for what is no test file
 */
export async function withSecondRuns(
  results: readonly Result[],
  runAgain: (name: string) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const settled: Result[] = [];
  for (const first of results) {
    const second = hasFailed([first]) ? await runAgain(first.name) : [];
    if (second.length === 0) settled.push(first);
    else settled.push(...(hasFailed(second) ? second : second.map((result) => ({ ...result, flaky: first.failed }))));
  }
  return settled;
}

/** Counts the skipped tests by the reason that `requires` has put into their names. */
function skippedLines(names: readonly string[]): string[] {
  const reasons = names.map((name) => /\(skipped, (missing [^:]+):/.exec(name)?.[1] ?? name);
  return [...new Set(reasons)].map(
    (reason) => `${reasons.filter((each) => each === reason).length} skipped: ${reason}`,
  );
}

/** Lists the slowest results, what was skipped, flaky or failed, and ends with the line that CI reads. */
export function summary(results: readonly Result[], slowest: number): string {
  const rows = results
    .toSorted((a, b) => b.durationMs - a.durationMs)
    .slice(0, slowest)
    .map(({ name, durationMs }) => `${(durationMs / 1000).toFixed(1).padStart(7)}  ${name}`);
  const failed = results.flatMap((result) => result.failed.map((test) => `failed in ${result.name}: ${test}`));
  const flaky = results.flatMap((result) => (result.flaky ?? []).map((test) => `flaky in ${result.name}: ${test}`));
  const skipped = results.flatMap((result) => result.skipped);
  const passed = results.reduce((sum, result) => sum + result.passed, 0);
  return [
    `seconds  the slowest ${rows.length} of ${results.length}`,
    ...rows,
    '',
    ...skippedLines(skipped),
    ...flaky,
    ...failed,
    `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`,
  ].join('\n');
}
