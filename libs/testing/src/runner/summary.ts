import { laneOfFile, LANES } from './lanes.ts';
import type { Result } from './results.ts';

/** Counts the skipped tests by the reason that `requires` has put into their names. */
function skippedLines(names: readonly string[]): string[] {
  const reasons = names.map((name) => /\(skipped, (missing [^:]+):/.exec(name)?.[1] ?? name);
  return [...new Set(reasons)].map(
    (reason) => `${reasons.filter((each) => each === reason).length} skipped: ${reason}`,
  );
}

/** Formats the time and the CPU time of some results as two columns. */
function timeColumns(results: readonly Result[], unitMs: number): string {
  const column = (times: readonly number[]): string =>
    (times.length === 0 ? '' : (times.reduce((sum, ms) => sum + ms) / unitMs).toFixed(1)).padStart(7);
  const cpuTimes = results.flatMap(({ cpuMs }) => cpuMs ?? []);
  return `${column(results.map(({ durationMs }) => durationMs))} ${column(cpuTimes)}`;
}

function laneLines(results: readonly Result[]): string[] {
  return LANES.flatMap((lane) => {
    const files = results.filter(({ name }) => laneOfFile(name) === lane);
    return files.length === 0 ? [] : [`${timeColumns(files, 60_000)}  ${lane}`];
  });
}

/** Lists the slowest results, the lanes, what was skipped, flaky or failed, and ends with the line that CI reads. */
export function summary(results: readonly Result[], slowest: number): string {
  const rows = results
    .toSorted((a, b) => b.durationMs - a.durationMs)
    .slice(0, slowest)
    .map((result) => `${timeColumns([result], 1000)}  ${result.name}`);
  const failed = results.flatMap((result) => result.failed.map((test) => `failed in ${result.name}: ${test}`));
  const flaky = results.flatMap((result) => (result.flaky ?? []).map((test) => `flaky in ${result.name}: ${test}`));
  const skipped = results.flatMap((result) => result.skipped);
  const passed = results.reduce((sum, result) => sum + result.passed, 0);
  return [
    `seconds  of CPU  the slowest ${rows.length} of ${results.length}`,
    ...rows,
    '',
    'minutes  of CPU  lane, summed over files that run side by side',
    ...laneLines(results),
    '',
    ...skippedLines(skipped),
    ...flaky,
    ...failed,
    `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`,
  ].join('\n');
}
