// The entries of a target's `aggregate`. They say which series may be aggregated.
import type { Label, Matcher } from '@tandem/prometheus/series';
import { formatProblem, METRIC_NAME, metricOf, parseSelector } from '@tandem/promql/syntax';

export const GAUGE_OPERATORS = ['sum', 'avg', 'min', 'max'] as const;
export const METRIC_KINDS = ['counter', 'gauge'] as const;

export type GaugeOperator = (typeof GAUGE_OPERATORS)[number];
export type MetricKind = (typeof METRIC_KINDS)[number];

/** The series that an entry takes: those that a selector matches, and that have one of the labels. */
export interface AggregateScope {
  readonly match: readonly string[];
  readonly without: readonly string[];
}

export interface AggregateEntry extends AggregateScope {
  /** Without it, metadata decides, and then a metric's name. */
  readonly type?: MetricKind | undefined;
  readonly gauges: GaugeOperator;
}

export const QUANTILE = 'quantile';
export const NO_MERGED_QUANTILES = 'the quantiles of a summary cannot be merged';

const NEEDED: ReadonlyMap<string, string> = new Map([
  [METRIC_NAME, 'a metric keeps its name'],
  ['le', 'the buckets of a histogram cannot be added to each other'],
  [QUANTILE, NO_MERGED_QUANTILES],
]);

/** Returns what is wrong with an entry, each with the key that it concerns. */
export function scopeProblems({ match, without }: AggregateScope): (readonly [keyof AggregateScope, string])[] {
  const ofLabels = without.flatMap((name) => {
    const reason = NEEDED.get(name);
    return reason === undefined ? [] : [['without', `cannot drop ${name}: ${reason}`] as const];
  });
  const ofSelectors = match.flatMap((text) => {
    const problem = selectorProblem(text, without);
    return problem === undefined ? [] : [['match', problem] as const];
  });
  return [...ofLabels, ...ofSelectors];
}

function selectorProblem(text: string, without: readonly string[]): string | undefined {
  const parsed = parseSelector(text);
  if (!parsed.ok) return `${text}: ${formatProblem(text, parsed.problem)}`;
  const { matchers } = parsed.value;
  if (matchers.some(({ name, matches }) => name === QUANTILE && !matches(''))) return `${text}: ${NO_MERGED_QUANTILES}`;
  const dropped = matchers.find(({ name }) => name !== METRIC_NAME && without.includes(name));
  return dropped && `${text}: cannot select by ${dropped.name}, because the result no longer has that label`;
}

export function valueOf(labels: readonly Label[], wanted: string): string {
  return labels.find(({ name }) => name === wanted)?.value ?? '';
}

/** Whether Prometheus itself writes a metric. Such a one is there to tell targets or alerts apart. */
export function isOfPrometheus(metric: string): boolean {
  return metric === 'up' || metric === 'ALERTS' || metric === 'ALERTS_FOR_STATE' || metric.startsWith('scrape_');
}

/** Returns a function that gives the first entry whose scope has a series. Invalid selectors match nothing. */
export function entryFinder<Entry extends AggregateScope>(
  entries: readonly Entry[],
): (labels: readonly Label[]) => Entry | undefined {
  const byMetric = new Map<string, { readonly order: number; readonly matchers: readonly Matcher[] }[]>();
  for (const [order, { match }] of entries.entries()) {
    for (const parsed of match.map(parseSelector)) {
      if (!parsed.ok) continue;
      const metric = metricOf(parsed.value) ?? '';
      byMetric.set(metric, [...(byMetric.get(metric) ?? []), { order, matchers: parsed.value.matchers }]);
    }
  }
  const firstFor = (metric: string, labels: readonly Label[]): number =>
    byMetric
      .get(metric)
      ?.find(
        ({ order, matchers }) =>
          labels.some(({ name }) => entries[order]?.without.includes(name)) &&
          matchers.every(({ name, matches }) => matches(valueOf(labels, name))),
      )?.order ?? Infinity;
  return (labels) => {
    const metric = valueOf(labels, METRIC_NAME);
    return entries[Math.min(firstFor(metric, labels), isOfPrometheus(metric) ? Infinity : firstFor('', labels))];
  };
}

/** Such a series goes to the target as it is, whatever the entries say. */
export function isQuantile(labels: readonly Label[]): boolean {
  return valueOf(labels, QUANTILE) !== '';
}

/** Returns the type that the name of a metric suggests. */
export function kindByName(metric: string): MetricKind {
  return /_(?:total|sum|count|bucket)$/u.test(metric) ? 'counter' : 'gauge';
}

/** The names of the cluster label. */
export interface ClusterLabels {
  readonly general: string;
  readonly ofTenants: readonly { readonly tenant: string; readonly label: string }[];
}

/** Says why an entry cannot drop its labels, if one of them names clusters. */
export function clusterProblem({ without }: AggregateScope, clusters: ClusterLabels): string | undefined {
  const names = [clusters.general, ...clusters.ofTenants.map(({ label }) => label)];
  const name = names.find((label) => without.includes(label));
  return name && `cannot drop ${name}: each cluster is aggregated by itself, so that none waits for another`;
}
