// The entries of a target's `aggregate`. Rollup computes what they take, and forward leaves the same series out.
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
  /** Without it, a metric's name decides. */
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
  return (labels) => entries[Math.min(firstFor(valueOf(labels, METRIC_NAME), labels), firstFor('', labels))];
}

/** Such a series goes to the target as it is, whatever the entries say. */
export function isQuantile(labels: readonly Label[]): boolean {
  return valueOf(labels, QUANTILE) !== '';
}

/** Returns how an entry treats the floats of a metric. Remote write 1.0 has no type with its samples. */
export function kindOf(metric: string, entry?: Pick<AggregateEntry, 'type'>): MetricKind {
  return entry?.type ?? (/_(?:total|sum|count|bucket)$/u.test(metric) ? 'counter' : 'gauge');
}
