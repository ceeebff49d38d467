// A duplicate is a series of the stream with exactly the labels of a rule's result, as when replicas run the same rule.
import type { Label, Matcher } from '@tandem/prometheus/series';
import { NO_LABELS } from '@tandem/promql';
import { MERGEABLE } from '@tandem/promql/aggregate';
import { type Expression, METRIC_NAME, typeOf } from '@tandem/promql/syntax';

import { forEachCluster } from './per-cluster.ts';
import type { PlannedGroup, PlannedRule } from './planned-group.ts';
import type { Leaf } from './program.ts';
import { metricsOf } from './rule.ts';
import { LOOKBACK_MS } from './series-program.ts';
import { forTenant } from './tenant-leaves.ts';

/** Adds the leaves that look for duplicates. The group keeps its id, as other versions pass over their partials. */
export function withDuplicateLeaves(planned: PlannedGroup): PlannedGroup {
  const leaves = planned.rules.flatMap((rule) =>
    metricsOf(rule.rule).map((metric) => duplicateLeaf(rule, metric, planned)),
  );
  return { ...planned, duplicateLeaves: [...new Map(leaves.map((leaf) => [leaf.id, leaf])).values()] };
}

/** Returns all leaves that a source evaluates for a group. */
export function sourceLeavesOf({ leaves, duplicateLeaves }: PlannedGroup): readonly Leaf[] {
  return duplicateLeaves === undefined ? leaves : [...leaves, ...duplicateLeaves];
}

function duplicateLeaf({ rule, leaves = [] }: PlannedRule, metric: string, { group }: PlannedGroup): Leaf {
  const { intervalMs, perCluster } = group;
  const rangeMs = Math.max(LOOKBACK_MS, 1.5 * intervalMs);
  const fixed = [{ name: METRIC_NAME, value: metric }, ...rule.labels];
  const matchers = fixed.map(({ name, value }): Matcher => ({
    type: '=',
    name,
    value,
    matches: (text) => text === value,
  }));
  // Results keep the labels that their rule is partitioned by, so a duplicate goes to the same merge partition.
  const partitionBy = (leaves.find(({ isSent }) => isSent) ?? leaves[0])?.partitionBy ?? NO_LABELS;
  const kept =
    rule.alerting === undefined && perCluster === undefined
      ? rule.expression && labelsKeptBy(rule.expression)
      : undefined;
  const possible = kept && [...kept, ...fixed.map(({ name }) => name)];
  const relabel = (labels: readonly Label[]): readonly Label[] | undefined =>
    labels.every(({ name }) => possible?.includes(name) ?? true) ? labels : undefined;
  const leaf: Leaf = {
    id: JSON.stringify(['duplicates', fixed, partitionBy, possible, rangeMs]),
    program: {
      matchers,
      metric,
      rangeMs,
      offsetMs: 0,
      nameless: false,
      seesAhead: true,
      evaluate: ({ ended }) => (ended ? undefined : 1),
    },
    relabel,
    partitionBy,
  };
  const ofAll = perCluster === undefined ? leaf : { ...forEachCluster(leaf, perCluster, false), partitionBy };
  return forTenant(ofAll, group.tenant);
}

/**
 * Returns the only labels that results can have, if that is easy to tell. It spares a look at the series of replicas
 * whose external labels tell them apart anyway.
 */
function labelsKeptBy(expression: Expression): readonly string[] | undefined {
  if (typeOf(expression) === 'scalar') return [];
  if (expression.kind === 'aggregation') {
    const { operator, grouping } = expression;
    return MERGEABLE.has(operator) && grouping.mode === 'by' ? grouping.labels : undefined;
  }
  if (expression.kind !== 'binary') return undefined;
  const left = labelsKeptBy(expression.left);
  const right = left && labelsKeptBy(expression.right);
  return left && right && [...left, ...right];
}
