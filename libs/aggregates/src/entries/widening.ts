// Compares the entries before and after an edit, without looking at any series.
import type { Matcher } from '@tandem/prometheus/series';
import { metricOf, parseSelector } from '@tandem/promql/syntax';

import { type AggregateScope, isOfPrometheus } from './index.ts';

/**
 * Checks whether the new entries are sure to take every series that the old ones took. They are if a user adds an
 * entry, adds a label to `without`, or removes a matcher. This function cannot compare two different regular
 * expressions, so it returns `false` if the user has changed one.
 */
export function isWidening(before: readonly AggregateScope[], after: readonly AggregateScope[]): boolean {
  // Forward learns a metric's type and interval for each job. If a series loses or regains `job`, forward has to learn
  // them again, and sends the series raw meanwhile.
  const dropsJob = new Set([...before, ...after].map(({ without }) => without.includes('job')));
  if (dropsJob.size > 1) return false;
  return before.every((old) => {
    const heirs = after.filter(({ without }) => old.without.every((label) => without.includes(label)));
    const selectors = heirs.flatMap(selectionsOf);
    return selectionsOf(old).every((narrow) => selectors.some((wide) => includes(wide, narrow)));
  });
}

interface Selection {
  readonly metric: string | undefined;
  readonly matchers: readonly Matcher[];
}

function selectionsOf({ match }: AggregateScope): readonly Selection[] {
  return match
    .map(parseSelector)
    .flatMap((parsed) => (parsed.ok ? { metric: metricOf(parsed.value), matchers: parsed.value.matchers } : []));
}

function includes(wide: Selection, narrow: Selection): boolean {
  // An entry takes a metric such as `up` only if it names it.
  if (isOfPrometheus(narrow.metric ?? '') && wide.metric !== narrow.metric) return false;
  return wide.matchers.every((wanted) => narrow.matchers.some((given) => implies(given, wanted)));
}

function implies(given: Matcher, wanted: Matcher): boolean {
  if (given.name !== wanted.name) return false;
  if (given.type === '=') return wanted.matches(given.value);
  return given.type === wanted.type && given.value === wanted.value;
}
