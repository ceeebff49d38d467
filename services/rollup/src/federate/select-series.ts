import { METRIC_NAME, type Selector } from '@tandem/prometheus/promql';
import { compareText, type Matcher } from '@tandem/prometheus/series';

import { type HeldSeries } from './held-series.ts';

/** A metric of which at least one selector may select series. */
export interface SelectedMetric {
  readonly metric: string;
  readonly series: ReadonlySet<HeldSeries>;
  /** Whether at least one selector selects this series of it. */
  selects(series: HeldSeries): boolean;
}

/** The metrics that selectors are about, in the order of their names. As in Prometheus `{}` selects nothing. */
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
