// Whether a query can read a series that an entry takes. The selectors alone decide, because the series of an error
// may not exist until that happens.
import type { Matcher } from '@tandem/prometheus/series';
import { METRIC_NAME, metricOf, type Selector } from '@tandem/promql/syntax';

import { isOfPrometheus, QUANTILE } from '../entries/index.ts';

export function allowsMetric({ matchers }: Selector, metric: string): boolean {
  return matchers.every(({ name, matches }) => name !== METRIC_NAME || matches(metric));
}

/** Whether a selector leaves the metric open, so that it reads any. */
export function isNameless(selector: Selector): boolean {
  return ['a_name_that_no_query_has', 'z'].every((metric) => allowsMetric(selector, metric));
}

/** @param metric it is left out if neither selector has a name for it */
export function mayOverlap(query: Selector, entry: Selector, metric?: string): boolean {
  if (metric !== undefined) {
    if (!allowsMetric(query, metric) || !allowsMetric(entry, metric)) return false;
    if (isOfPrometheus(metric) && metricOf(entry) !== metric) return false;
  }
  if (query.matchers.some(({ name, matches }) => name === QUANTILE && !matches(''))) return false;
  return !excludes(query.matchers, entry.matchers) && !excludes(entry.matchers, query.matchers);
}

/** Whether one side fixes a label to a value that the other refuses. */
function excludes(fixing: readonly Matcher[], others: readonly Matcher[]): boolean {
  return fixing.some(
    ({ name, type, value }) => type === '=' && others.some((other) => other.name === name && !other.matches(value)),
  );
}
