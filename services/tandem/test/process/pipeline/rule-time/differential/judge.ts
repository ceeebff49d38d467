// Compares the values that Tandem has recorded, and the pages that it has sent, with Prometheus' answers.
import { judgePages } from './judge-pages.ts';
import { judgeSilence } from './judge-silence.ts';
import { judgeValues } from './judge-values.ts';
import type { DifferentialRun } from './play.ts';

export interface DifferentialVerdict {
  readonly violations: readonly string[];
  /** One reason for each difference that is excused. */
  readonly excused: readonly string[];
}

export function judge(run: DifferentialRun): DifferentialVerdict {
  const lateStarts = run.lateStarts.map(({ cluster, at }) => ({
    what: `${cluster} lacks its first evaluation, at ${at} s`,
    excuse: "a new cluster's rules begin one evaluation late",
  }));
  const differences = [...judgePages(run), ...judgeSilence(run), ...judgeValues(run), ...lateStarts];
  return {
    violations: differences.filter(({ excuse }) => excuse === undefined).map(({ what }) => what),
    excused: differences.flatMap(({ excuse }) => excuse ?? []),
  };
}
