// Joins the series that senders send under a recorded name with the recorded ones (rollup's SPEC.md, "Sent and
// recorded series").
import { clusterOfSeries, fingerprintOf, type Label } from '@tandem/prometheus/series';
import { filterLabels, matchesAll, WITHOUT_METADATA } from '@tandem/promql';
import { type GroupPartial, singleAggregator } from '@tandem/promql/aggregate';
import type { SampleSource } from '@tandem/promql/window';

import { clusterLabelOf, withClusterLabels } from '../plan/per-cluster.ts';
import type { Leaf } from '../plan/program.ts';
import type { ClusterTimes } from './leaf-state.ts';
import { type SourceStage, UNSELECTED } from './source-stage.ts';

/** One look at a tenant's recorded series. */
export interface HistoryView {
  readonly tenant: string;
  /** Unix ms. */
  readonly timeMs: number;
  /** A tenant has none before its first result. */
  readonly stage: SourceStage | undefined;
  readonly timeOf: ClusterTimes;
  readonly store: SampleSource | undefined;
}

/**
 * Evaluates a leaf over the history, and adds the sent series. A result and its copies never count together.
 *
 * @param sent the partials of the leaf's `sent.leaf`
 */
export function evaluateWithSent(
  leaf: Leaf,
  sent: readonly GroupPartial[],
  { tenant, timeMs, stage, timeOf, store }: HistoryView,
): readonly GroupPartial[] {
  if (stage === undefined) return sent.flatMap((each) => asPartialsOf(leaf, each));
  if (sent.length === 0) return stage.evaluate(timeMs, leaf, timeOf, store);
  const clusterLabel = leaf.perCluster && clusterLabelOf(leaf.perCluster, tenant);
  const isPreferred = leaf.sent?.isPreferred === true;
  const counting: GroupPartial[] = [];
  const replaced = new Set<number>();
  for (const each of sent) {
    const labels = clusterLabel ? withClusterLabels(each.labels, clusterLabel) : each.labels;
    // What a rule reads of its own name is its input, so it is no copy unless the labels are the same.
    const originals = (isPreferred ? [labels] : stage.shapes.originalsOf(labels))
      .filter((original) => isSelectedBeside(leaf, original, labels, clusterLabel))
      .map((original) => fingerprintOf(original))
      .map(({ high, low }) => stage.find(high, low) ?? UNSELECTED)
      .filter((series) => series !== UNSELECTED);
    if (!isPreferred && originals.some((series) => stage.goesOn(series, timeMs, leaf, store))) continue;
    for (const series of originals) replaced.add(series);
    counting.push(...asPartialsOf(leaf, each));
  }
  return [...counting, ...stage.evaluate(timeMs, leaf, timeOf, store, replaced)];
}

/** The history may have a result only for other leaves, or for the rules of other clusters. */
function isSelectedBeside(
  { program }: Leaf,
  result: readonly Label[],
  sent: readonly Label[],
  clusterLabel: string | undefined,
): boolean {
  const isOfSameCluster =
    clusterLabel === undefined || clusterOfSeries(result, clusterLabel) === clusterOfSeries(sent, clusterLabel);
  return isOfSameCluster && matchesAll(program.matchers, result);
}

/** A sent series comes with all its labels. This drops those that the leaf would have. */
function asPartialsOf({ program, aggregation }: Leaf, { labels, partial }: GroupPartial): readonly GroupPartial[] {
  const computed = program.nameless ? filterLabels(labels, WITHOUT_METADATA) : labels;
  if (aggregation === undefined) return [{ labels: computed, partial }];
  const aggregator = singleAggregator(aggregation.operator);
  aggregator.add(0, partial.histogram ?? partial.numbers[1] ?? NaN);
  const group = filterLabels(computed, aggregation.by);
  return aggregator.partialsOf(0).map((each) => ({ labels: group, partial: each }));
}
