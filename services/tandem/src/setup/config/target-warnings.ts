import { clusterProblem } from '@tandem/aggregates/entries';
import { clusterLabelsOf } from '@tandem/rule-sources';
import { startTimeMs, wrongPathOf } from '@tandem/forward';
import type { ConfigProblem } from '@tandem/runtime/config';

import type { TandemConfig } from './schema.ts';

/** Warns of targets that are valid, but will not do what they seem to. */
export function targetWarnings({ forward }: TandemConfig, nowMs: number): readonly ConfigProblem[] {
  return forward.targets.flatMap((target, index) => {
    const warnings: ConfigProblem[] = [];
    const wrong = wrongPathOf(target);
    if (wrong !== undefined)
      warnings.push({ where: `forward.targets[${index}].url`, message: `${wrong.problem}. ${wrong.remedy}` });
    if ((startTimeMs(target.start_from ?? 'oldest', nowMs) ?? 0) > nowMs)
      warnings.push({ where: `forward.targets[${index}].start_from`, message: 'lies in the future, and means now' });
    return warnings;
  });
}

/** Lists the `aggregate` entries that drop a cluster label. */
export function entryProblems({ forward, dedup }: TandemConfig): readonly ConfigProblem[] {
  return forward.targets.flatMap(({ aggregate }, target) =>
    aggregate.flatMap((entry, index) => {
      const message = clusterProblem(entry, clusterLabelsOf(dedup));
      return message === undefined ? [] : { where: `forward.targets[${target}].aggregate[${index}].without`, message };
    }),
  );
}
