import { METRIC_NAME, type Selector } from '@tandem/prometheus/promql';
import { compareText, type Matcher } from '@tandem/prometheus/series';

import { type HeldSeries } from './held-series.ts';

/** A metric whose name matches at least one selector. */
export interface SelectedMetric {
  readonly metric: string;
  readonly series: ReadonlySet<HeldSeries>;
  /** Whether any selector matches a series of this metric. */
  selects(series: HeldSeries): boolean;
}

/** Returns the matching metrics sorted by name. `{}` selects nothing, as in Prometheus. */
export function selectMetrics(
  held: ReadonlyMap<string, ReadonlySet<HeldSeries>>,
  selectors: readonly Selector[],
): readonly SelectedMetric[] {
  const split = selectors
    .filter(({ matchers }) => matchers.length > 0)
    .map(({ matchers }) => ({
      ofMetric: matchers.filter(({ name }) => name === METRIC_NAME),
      ofLabels: matchers.filter(({ name }) => name !== METRIC_NAME),
    }));
  return [...held]
    .sort(([a], [b]) => compareText(a, b))
    .map(([metric, series]) => ({
      metric,
      series,
      anyOf: split.filter(({ ofMetric }) => ofMetric.every((matcher) => matcher.matches(metric))),
    }))
    .filter(({ anyOf }) => anyOf.length > 0)
    .map(({ metric, series, anyOf }) => ({
      metric,
      series,
      selects: (one) => anyOf.some(({ ofLabels }) => ofLabels.every((matcher) => isMet(matcher, one))),
    }));
}

function isMet(matcher: Matcher, { labels }: HeldSeries): boolean {
  return matcher.matches(labels.find(({ name }) => name === matcher.name)?.value ?? '');
}
