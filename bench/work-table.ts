import type { WorkCounts } from '@tandem/system-tests/harness/stage/work-counts';
import { table } from '@tandem/system-tests/harness/report/markdown';

export interface CountedRun {
  readonly name: string;
  readonly work: WorkCounts | undefined;
}

/** A cell stays empty if the run has no broker, or its build does not count. */
export function workTable(heading: string, runs: readonly CountedRun[]): string {
  const rows = runs.flatMap(({ name, work }) => {
    if (work === undefined) return [];
    const { records, transactions, brokerRequests, fetches, wakeUps, passes, allocatedBytes } = work;
    const counts = [records, transactions, brokerRequests, fetches, wakeUps, passes, allocatedBytes / 1024];
    return [[name, ...counts.map((count) => (count === 0 ? '' : count.toFixed(2)))]];
  });
  return table(
    [heading, 'records', 'transactions', 'to the broker', 'of those fetches', 'wake-ups', 'passes', 'KiB allocated'],
    rows,
  );
}
