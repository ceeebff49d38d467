import { compareText, compilePattern, type Label, type Outcome, success } from '@tandem/prometheus/series';

import { labelsKey } from '../labels/grouping.ts';
import { templatesOf } from '../labels/match-template.ts';
import { type Element, EvaluationError } from '../value.ts';

/** Makes a label's value of those of others; `undefined`: it stays as it is. */
export type LabelValue = (valueOf: (label: string) => string) => string | undefined;

/** What `label_replace` is told behind the vector and the label. */
export interface Replacement {
  /** With `$1` or `${name}` for what the groups of the expression have matched. */
  readonly template: string;
  readonly source: string;
  /** RE2; must match the whole value. */
  readonly pattern: string;
}

/** The value `label_replace` gives a label, or why the expression is none. */
export function replacedValue({ template, source, pattern }: Replacement): Outcome<LabelValue> {
  const compiled = compilePattern(`^(?s:${pattern})$`);
  if (!compiled.ok) return compiled;
  const expression = compiled.value;
  const expand = templatesOf(expression);
  return success((valueOf) => {
    const match = expression.matcher(valueOf(source));
    return match.find() ? expand(template, match) : undefined;
  });
}

/** The value `label_join` gives a label. */
export function joinedValue(separator: string, sources: readonly string[]): LabelValue {
  return (valueOf) => sources.map(valueOf).join(separator);
}

/**
 * Gives each element a label by its others; an empty value takes it away.
 *
 * @throws {EvaluationError} where two of them are one series then
 */
export function relabel(elements: readonly Element[], name: string, makeValue: LabelValue): readonly Element[] {
  const seen = new Set<string>();
  return elements.map((element) => {
    const made = makeValue((label) => element.labels.find((one) => one.name === label)?.value ?? '');
    const labels = made === undefined ? element.labels : withLabel(element.labels, { name, value: made });
    const key = labelsKey(labels);
    if (seen.has(key)) throw new EvaluationError('vector cannot contain metrics with the same labelset');
    seen.add(key);
    return { labels, value: element.value };
  });
}

function withLabel(labels: readonly Label[], label: Label): readonly Label[] {
  const others = labels.filter(({ name }) => name !== label.name);
  return label.value === '' ? others : [...others, label].sort((a, b) => compareText(a.name, b.name));
}
