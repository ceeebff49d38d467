import { CommandExit } from '@tandem/admin/command-exit';
import type { AggregateScope } from '@tandem/aggregates/entries';
import { planAggregates } from '@tandem/aggregates/targets';
import type { ClusterLabels, PlannedGroup } from '@tandem/rules/groups';

import type { RuleConfig } from '../config/rule-config.ts';
import { clusterLabelsOf } from './rule-files.ts';

/** Plans the `aggregate` of each target. @throws {CommandExit} 2 if an entry drops a cluster label */
export function readAggregates({ forward, dedup, rollup }: RuleConfig): readonly PlannedGroup[] {
  const clusters = clusterLabelsOf(dedup);
  const problems = forward.targets.flatMap(({ aggregate }, target) =>
    aggregate.flatMap((entry, index) => {
      const problem = clusterProblem(entry, clusters);
      return problem === undefined ? [] : [`forward.targets[${target}].aggregate[${index}].without: ${problem}`];
    }),
  );
  if (problems.length > 0) throw CommandExit.usage(problems.join('\n'));
  return forward.targets
    .filter(({ aggregate }) => aggregate.length > 0)
    .map(({ name: target, aggregate: entries, aggregate_interval: intervalMs }) =>
      planAggregates({ target, entries, intervalMs, clusters }, rollup.query_offset),
    );
}

export function clusterProblem({ without }: AggregateScope, { general, ofTenants }: ClusterLabels): string | undefined {
  const name = [general, ...ofTenants.map(({ label }) => label)].find((label) => without.includes(label));
  return name && `cannot drop ${name}: each cluster is aggregated by itself, so that none waits for another`;
}
