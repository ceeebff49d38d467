import type { Label } from '@tandem/prometheus/series';
import { labelValue, matchesAll } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { MetricFilter } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

import type { ClusterLabels, Leaf } from '../plan/program.ts';
import { isFor } from '../plan/rule.ts';
import { FAILED_STEP_METRIC } from './failed-steps.ts';

/** Leaves by the name and the value of a label that they require. The empty string stands for any. */
type ByLabel = Map<string, Map<string, Leaf[]>>;

const catalogues = new WeakMap<readonly Leaf[], LeafCatalogue>();

/**
 * Finds the leaves that match a series without trying them all. A leaf is filed under its metric name and one label
 * that it requires, because the rules of many SLOs read the same metric and differ only in a label such as `job`.
 */
export class LeafCatalogue {
  /** The names of the cluster label, if any leaf keeps the clusters apart. */
  readonly clusterLabels: ClusterLabels | undefined;
  /** The metrics that the leaves name. There is no filter if any selector lacks a fixed name. */
  readonly metrics: MetricFilter | undefined;
  readonly #byId: ReadonlyMap<string, Leaf>;
  /** By metric, and by the tenant if they are for only one. */
  readonly #filed = new Map<string, Map<string | undefined, ByLabel>>();

  private constructor(leaves: readonly Leaf[]) {
    this.clusterLabels = leaves.find(({ perCluster }) => perCluster !== undefined)?.perCluster;
    this.#byId = new Map(leaves.map((leaf) => [leaf.id, leaf]));
    for (const leaf of this.#byId.values()) {
      const { metric = '', matchers } = leaf.program;
      const required = matchers.find(({ name, type, value }) => name !== METRIC_NAME && type === '=' && value !== '');
      const byTenant = entryOf(this.#filed, metric, () => new Map<string | undefined, ByLabel>());
      const byLabel = entryOf(byTenant, leaf.tenant, (): ByLabel => new Map());
      const byValue = entryOf(byLabel, required?.name ?? '', () => new Map<string, Leaf[]>());
      entryOf(byValue, required?.value ?? '', () => []).push(leaf);
    }
    this.metrics = this.#filed.has('') ? undefined : new MetricFilter([FAILED_STEP_METRIC, ...this.#filed.keys()]);
  }

  /** All tenants with the same list share one, so that a rule costs a tenant nothing until it matches a series. */
  static of(leaves: readonly Leaf[]): LeafCatalogue {
    const catalogue = catalogues.get(leaves) ?? new LeafCatalogue(leaves);
    catalogues.set(leaves, catalogue);
    return catalogue;
  }

  includes({ id }: Leaf): boolean {
    return this.#byId.has(id);
  }

  allFor(tenant: string): readonly Leaf[] {
    return [...this.#byId.values()].filter((leaf) => isFor(leaf, tenant));
  }

  /** Whether any leaf names a metric. */
  has(metric: string): boolean {
    return this.#filed.has(metric);
  }

  /** Returns the leaves that may match some series of a metric. */
  ofMetric(metric: string, tenant: string): readonly Leaf[] {
    const byValues = this.#filesOf(metric, tenant).flatMap((byLabel) => [...byLabel.values()]);
    return byValues.flatMap((byValue) => [...byValue.values()].flat());
  }

  /** The same leaves always have the same order. */
  matching(labels: readonly Label[], tenant: string): readonly Leaf[] {
    const found: Leaf[] = [];
    for (const byLabel of this.#filesOf(labelValue(labels, METRIC_NAME), tenant)) {
      for (const [name, byValue] of byLabel) {
        for (const leaf of byValue.get(name === '' ? '' : labelValue(labels, name)) ?? [])
          if (matchesAll(leaf.program.matchers, labels)) found.push(leaf);
      }
    }
    return found;
  }

  #filesOf(metric: string, tenant: string): readonly ByLabel[] {
    const files: ByLabel[] = [];
    for (const name of metric === '' ? [''] : [metric, '']) {
      const byTenant = this.#filed.get(name);
      for (const file of [byTenant?.get(undefined), byTenant?.get(tenant)]) if (file !== undefined) files.push(file);
    }
    return files;
  }
}
