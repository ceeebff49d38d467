import { createTemplateExpander } from '@tandem/go/regexp';
import { compilePattern, type Label, type Outcome, sharedLabel, success } from '@tandem/prometheus/series';

import { distinct, filterLabels, labelValue, withLabels, WITHOUT_METADATA } from '../values/grouping.ts';
import type { Element } from '../values/value.ts';

/** Computes a label's value from other labels. Returning `undefined` leaves it unchanged. */
export type LabelValue = (valueOf: (label: string) => string) => string | undefined;

/** Compiles the replacement of `label_replace`. The pattern is an anchored RE2 regex, and an invalid one fails. */
export function replacedValue(template: string, source: string, pattern: string): Outcome<LabelValue> {
  const compiled = compilePattern(`^(?s:${pattern})$`);
  if (!compiled.ok) return compiled;
  const expression = compiled.value;
  const expand = createTemplateExpander(expression);
  return success((valueOf) => {
    const match = expression.matcher(valueOf(source));
    return match.find() ? expand(template, match) : undefined;
  });
}

/** Compiles the value of `label_join`. */
export function joinedValue(separator: string, sources: readonly string[]): LabelValue {
  return (valueOf) => sources.map(valueOf).join(separator);
}

/**
 * Sets a computed label on each element. An empty value removes the label.
 *
 * @throws {EvaluationError} if two elements end up with the same labels
 */
export function relabel(elements: readonly Element[], name: string, makeValue: LabelValue): readonly Element[] {
  const relabeled = elements.map(({ labels, value }) => {
    const text = makeValue((label) => labelValue(labels, label));
    return { labels: text === undefined ? labels : withLabel(labels, sharedLabel({ name, value: text })), value };
  });
  return distinct(relabeled);
}

/**
 * Drops the metric's name, type and unit from each element.
 *
 * @throws {EvaluationError} if two elements end up with the same labels
 */
export function withoutMetadata(elements: readonly Element[]): readonly Element[] {
  const first = elements[0]?.labels ?? [];
  const isOneMetric = WITHOUT_METADATA.labels.every((name) => {
    const expected = labelValue(first, name);
    return elements.every(({ labels }) => labelValue(labels, name) === expected);
  });
  if (isOneMetric && filterLabels(first, WITHOUT_METADATA).length === first.length) return elements;
  const dropped = elements.map(({ labels, value }) => ({ labels: filterLabels(labels, WITHOUT_METADATA), value }));
  return isOneMetric ? dropped : distinct(dropped);
}

/** Sets a label. An empty value removes it. */
export function withLabel(labels: readonly Label[], label: Label): readonly Label[] {
  return withLabels(labels, [label]);
}
