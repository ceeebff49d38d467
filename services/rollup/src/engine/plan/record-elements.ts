import { isStorable } from '@tandem/prometheus/histogram';
import { METRIC_NAME } from '@tandem/prometheus/promql';
import { compareText } from '@tandem/prometheus/series';

import { labelsKey } from '../labels/grouping.ts';
import { type Element, EvaluationError } from '../value.ts';
import { type RecordedAs } from './rule.ts';

/**
 * Applies a rule's metric name and labels to its results.
 *
 * @throws {EvaluationError} if two results end up with the same labels
 */
export function recordElements(elements: readonly Element[], { record, labels }: RecordedAs): readonly Element[] {
  const own = record === '' ? labels : [{ name: METRIC_NAME, value: record }, ...labels];
  const replaced = new Set(own.map(({ name }) => name));
  const seen = new Set<string>();
  return elements.map(({ labels: before, value }) => {
    const named = [...before.filter(({ name }) => !replaced.has(name)), ...own.filter((label) => label.value !== '')];
    named.sort((a, b) => compareText(a.name, b.name));
    const key = labelsKey(named);
    if (seen.has(key)) {
      throw new EvaluationError('vector contains metrics with the same labelset after applying rule labels');
    }
    seen.add(key);
    return { labels: named, value };
  });
}

/** Drops values that a store would reject. Prometheus drops them too, so dependent rules never see them. */
export function storable(elements: readonly Element[]): readonly Element[] {
  const isTaken = ({ value }: Element): boolean => typeof value === 'number' || isStorable(value);
  return elements.every(isTaken) ? elements : elements.filter(isTaken);
}
