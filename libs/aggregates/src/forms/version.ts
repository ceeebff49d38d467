import type { Label } from '@tandem/prometheus/series';
import { METRIC_NAME } from '@tandem/promql/syntax';

import { type AggregateEntry, type ClusterLabels, entryFinder, isQuantile, valueOf } from '../entries/index.ts';
import { isWidening } from '../entries/widening.ts';

/** A target's settings for aggregates. */
export interface AggregateSettings {
  readonly entries: readonly AggregateEntry[];
  /** Its `aggregate_interval`, if it has one. */
  readonly intervalMs: number | undefined;
  readonly clusters: ClusterLabels;
  /** It is set if the target gets only these. */
  readonly tenants?: readonly string[] | undefined;
}

/** The series that share a form. `job` is empty if the entry drops that label. */
export type MetricName = readonly [tenant: string, cluster: string, job: string, name: string];

/** The metric that a series belongs to. */
export interface MetricScope {
  /** A {@link MetricName} as JSON. */
  readonly key: string;
}

export interface Scope extends MetricScope {
  readonly entry: AggregateEntry;
}

/** The settings that apply to the records from some time on. */
export class Version {
  readonly settings: AggregateSettings;
  /** Unix ms. */
  readonly fromMs: number;
  readonly #entryOf: (labels: readonly Label[]) => AggregateEntry | undefined;
  readonly #matchOf: (labels: readonly Label[]) => unknown;

  constructor(settings: AggregateSettings, fromMs: number) {
    this.settings = settings;
    this.fromMs = fromMs;
    this.#entryOf = entryFinder(settings.entries);
    this.#matchOf = entryFinder(settings.entries.map(({ match }) => ({ match, without: [METRIC_NAME] })));
  }

  covers(tenant: string): boolean {
    return this.settings.tenants?.includes(tenant) ?? true;
  }

  /** Checks whether this version is sure to go on aggregating every series that the one before it has aggregated. */
  widens(before: Version | undefined): boolean {
    if (before === undefined) return false;
    const { entries, ...others } = this.settings;
    const { entries: oldEntries, ...oldOthers } = before.settings;
    return JSON.stringify(others) === JSON.stringify(oldOthers) && isWidening(oldEntries, entries);
  }

  clusterOf(tenant: string, labels: readonly Label[]): string {
    const { general, ofTenants } = this.settings.clusters;
    return valueOf(labels, ofTenants.find((each) => each.tenant === tenant)?.label ?? general);
  }

  scopeOf(tenant: string, labels: readonly Label[]): Scope | undefined {
    const entry = this.#entryOf(labels);
    if (entry === undefined || isQuantile(labels)) return undefined;
    const cluster = this.clusterOf(tenant, labels);
    const job = entry.without.includes('job') ? '' : valueOf(labels, 'job');
    const name = valueOf(labels, METRIC_NAME);
    return { entry, key: JSON.stringify([tenant, cluster, job, name] satisfies MetricName) };
  }

  /** Whether a selector matches a series, whichever labels that has to drop. */
  matches(labels: readonly Label[]): boolean {
    return this.#matchOf(labels) !== undefined;
  }
}

export function metricNameOf(key: string): MetricName {
  return JSON.parse(key) as MetricName;
}
