// The leaves of a group that runs for each cluster (see "Rules for each cluster" in rollup's SPEC.md).
import { clusterOfSeries, type Label, labelsOfCluster } from '@tandem/prometheus/series';
import { filterLabels, type LabelFilter, labelValue, NO_LABELS, withLabels } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import type { Leaf } from './program.ts';
import type { ClusterLabels } from './rule.ts';
import { compileInstantSelector } from './series-program.ts';

/** Partials carry their cluster in this label, whatever their tenant calls it. */
export const CLUSTER = '__tandem_cluster__';

const BY_CLUSTER: LabelFilter = { mode: 'by', labels: [CLUSTER] };
export const WITHOUT_CLUSTER: LabelFilter = { mode: 'without', labels: [CLUSTER] };

export function clusterLabelOf({ general, ofTenants }: ClusterLabels, tenant: string): string {
  return ofTenants.find((own) => own.tenant === tenant)?.label ?? general;
}

/** Replaces the labels that name a series' cluster with {@link CLUSTER}. */
function withClusterName(labels: readonly Label[], clusterLabel: string): readonly Label[] {
  const value = clusterOfSeries(labels, clusterLabel);
  if (value === '') return labels;
  const naming = labelsOfCluster(value, clusterLabel);
  const others = labels.filter((label) => naming.every(({ name }) => name !== label.name));
  return withLabels(others, [{ name: CLUSTER, value }]);
}

/** Gives a partial the labels back that {@link CLUSTER} stands for. */
export function withClusterLabels(labels: readonly Label[], clusterLabel: string): readonly Label[] {
  const name = labelValue(labels, CLUSTER);
  return name === '' ? labels : withLabels(filterLabels(labels, WITHOUT_CLUSTER), labelsOfCluster(name, clusterLabel));
}

/** Makes a leaf keep the clusters apart, and send all of a cluster to one merge partition. */
export function forEachCluster(leaf: Leaf, names: ClusterLabels, isOnPrimary: boolean): Leaf {
  const { id, relabel, aggregation } = leaf;
  const by = aggregation?.by;
  return {
    ...leaf,
    id: JSON.stringify([id, names, isOnPrimary]),
    perCluster: names,
    partitionBy: isOnPrimary ? NO_LABELS : BY_CLUSTER,
    relabelsOnlyCluster: relabel === undefined,
    relabel: (labels, tenant) => {
      const own = relabel === undefined ? labels : relabel(labels, tenant);
      return own && withClusterName(filterLabels(own, WITHOUT_CLUSTER), clusterLabelOf(names, tenant));
    },
    ...(aggregation &&
      by?.mode === 'by' && { aggregation: { ...aggregation, by: { ...by, labels: [...by.labels, CLUSTER] } } }),
  };
}

/** Finds the clusters for which constants and `absent` have results: those that have an `up` or send as a pair. */
export const PRESENCE: Leaf = {
  id: 'clusters',
  program: compileInstantSelector({
    kind: 'selector',
    span: { from: 0, to: 0 },
    matchers: [{ type: '=', name: METRIC_NAME, value: 'up', matches: (metric) => metric === 'up' }],
  }),
  aggregation: { operator: 'group', by: NO_LABELS },
  partitionBy: NO_LABELS,
  listsClusters: true,
};
