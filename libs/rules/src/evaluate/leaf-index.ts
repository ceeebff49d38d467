import { type Label, namingLabels } from '@tandem/prometheus/series';
import { type LabelFilter, labelValue, seriesKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { clusterLabelOf } from '../plan/per-cluster.ts';
import type { Leaf } from '../plan/program.ts';
import type { LeafCatalogue } from './leaf-catalogue.ts';
import type { LeafPlace, LeafState } from './leaf-state.ts';

/** This is enough for the buckets of a histogram. */
const MAX_RECENT = 128;

/** Finds where the leaves put the series of one tenant. */
export class LeafIndex {
  readonly catalogue: LeafCatalogue;
  readonly #tenant: string;
  readonly #stateOf: (leaf: Leaf) => LeafState;
  /** The labels that the leaves of each metric look at, or `null` for all. */
  readonly #deciding = new Map<string, LabelFilter | null>();
  /** The latest answers, by those labels. */
  readonly #recent = new Map<string, readonly LeafPlace[]>();

  /** @param stateOf is asked only for a leaf that matches a series */
  constructor(catalogue: LeafCatalogue, tenant: string, stateOf: (leaf: Leaf) => LeafState) {
    this.catalogue = catalogue;
    this.#tenant = tenant;
    this.#stateOf = stateOf;
  }

  /**
   * Returns the places of a series, in which the same leaves always have the same order. Series that differ only in labels
   * that no rule looks at share the answer, so an id in a label does not cost a search for each of its values.
   */
  placesOf(labels: readonly Label[]): readonly LeafPlace[] {
    const metric = labelValue(labels, METRIC_NAME);
    const deciding = this.catalogue.has(metric) ? this.#decidingFor(metric) : null;
    if (deciding === null) return this.#search(labels);
    if (this.#recent.size >= MAX_RECENT) this.forgetRecent();
    return entryOf(this.#recent, seriesKey(labels, deciding), () => this.#search(labels));
  }

  forgetRecent(): void {
    if (this.#recent.size > 0) this.#recent.clear();
  }

  #decidingFor(metric: string): LabelFilter | null {
    const known = this.#deciding.get(metric);
    if (known !== undefined) return known;
    const names = this.catalogue.ofMetric(metric, this.#tenant).flatMap((leaf) => decidingLabelsOf(leaf, this.#tenant));
    const deciding: LabelFilter | null = names.every((name) => name !== undefined)
      ? { mode: 'by', labels: [...new Set([METRIC_NAME, ...names])] }
      : null;
    this.#deciding.set(metric, deciding);
    return deciding;
  }

  #search(labels: readonly Label[]): readonly LeafPlace[] {
    const found: LeafPlace[] = [];
    for (const leaf of this.catalogue.matching(labels, this.#tenant)) {
      const place = this.#stateOf(leaf).placeOf(labels);
      if (place !== undefined) found.push(place);
    }
    return found;
  }
}

/** Returns the names of the labels that decide a series' place in a leaf, or `undefined` if any label may. */
function decidingLabelsOf(leaf: Leaf, tenant: string): readonly string[] | undefined {
  const { program, aggregation, perCluster, relabel, relabelsOnlyCluster } = leaf;
  if (relabel !== undefined && relabelsOnlyCluster !== true) return undefined;
  return [
    ...program.matchers.map(({ name }) => name),
    ...(aggregation?.by.mode === 'by' ? aggregation.by.labels : []),
    ...(perCluster === undefined ? [] : namingLabels(clusterLabelOf(perCluster, tenant))),
  ];
}
