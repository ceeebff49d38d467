// Compares the entries before and after an edit, without looking at any series.
import type { Matcher } from '@tandem/prometheus/series';
import { metricOf, parseSelector } from '@tandem/promql/syntax';

import { type AggregateScope, isOfPrometheus } from './index.ts';

/**
 * Checks whether an edit is sure to send none of the aggregated series raw again. That holds if a user adds an entry,
 * adds a label to `without`, or removes a matcher. Two different regular expressions are not compared, so changing
 * one gives `false`.
 */
export function isWidening(before: readonly AggregateScope[], after: readonly AggregateScope[]): boolean {
  // A series that loses or regains `job` belongs to another metric, which is sent raw until it has a form.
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
