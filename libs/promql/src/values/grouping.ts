import { compareText, type Label, type Matcher, sharedLabel } from '@tandem/prometheus/series';

import { type Grouping, METRIC_NAME, type Selector } from '../syntax/index.ts';
import { hasRepeats } from './series-set.ts';
import { type Element, EvaluationError } from './value.ts';

/** Selects labels by name, either the listed ones (`by`) or all others (`without`). */
export type LabelFilter = Grouping;

/** Puts all series in one group. */
export const NO_LABELS: LabelFilter = { mode: 'by', labels: [] };
/** Keeps all labels except the metric name. */
export const WITHOUT_NAME: LabelFilter = { mode: 'without', labels: [METRIC_NAME] };

/** The labels in which a sender may state a metric's type and unit. */
export const TYPE_AND_UNIT: readonly string[] = ['__type__', '__unit__'];
export const WITHOUT_TYPE_AND_UNIT: LabelFilter = { mode: 'without', labels: TYPE_AND_UNIT };
/** Keeps the labels that remain when a function or arithmetic makes the values those of another metric. */
export const WITHOUT_METADATA: LabelFilter = { mode: 'without', labels: [METRIC_NAME, ...TYPE_AND_UNIT] };

/** Returns the labels that identify an aggregation's groups. `without` also drops the metric's name, type and unit. */
export function groupingFilter(grouping: Grouping): LabelFilter {
  return grouping.mode === 'by' ? grouping : intersect(grouping, WITHOUT_METADATA);
}

/** Applies a filter and preserves the order of the labels. */
export function filterLabels(labels: readonly Label[], filter: LabelFilter): readonly Label[] {
  let length = 0;
  for (const label of labels) if (keeps(filter, label)) length++;
  if (length === labels.length) return labels;
  const kept = new Array<Label>(length);
  length = 0;
  for (const label of labels) if (keeps(filter, label)) kept[length++] = label;
  return kept;
}

function keeps({ mode, labels: names }: LabelFilter, { name }: Label): boolean {
  for (const listed of names) if (listed === name) return mode === 'by';
  return mode !== 'by';
}

/** Merges two lists that are sorted by name. The second wins, and removes a label with an empty value. */
export function withLabels(labels: readonly Label[], set: readonly Label[]): readonly Label[] {
  const merged = new Array<Label>(labels.length + set.length);
  let length = 0;
  let at = 0;
  for (const label of set) {
    for (let own = labels[at]; own !== undefined && compareText(own.name, label.name) <= 0; own = labels[++at]) {
      if (own.name !== label.name) merged[length++] = own;
    }
    if (label.value !== '') merged[length++] = label;
  }
  for (let own = labels[at]; own !== undefined; own = labels[++at]) merged[length++] = own;
  if (length < merged.length) merged.length = length;
  return merged;
}

/** Returns a filter that keeps only the labels that both filters keep. */
export function intersect(a: LabelFilter, b: LabelFilter): LabelFilter {
  if (a.mode === 'without' && b.mode === 'without') {
    return { mode: 'without', labels: [...new Set([...a.labels, ...b.labels])] };
  }
  const [byFilter, rest] = a.mode === 'by' ? [a, b] : [b, a];
  return { mode: 'by', labels: byFilter.labels.filter((name) => rest.labels.includes(name) === (rest.mode === 'by')) };
}

/** Returns a filter that also drops the given labels. */
export function except(filter: LabelFilter, names: readonly string[]): LabelFilter {
  return names.length === 0 ? filter : intersect(filter, { mode: 'without', labels: names });
}

/**
 * Returns a short map key for labels, or for those that a filter keeps. Like the windows, it takes series with the same
 * fingerprint to be the same.
 */
export function seriesKey(labels: readonly Label[], filter?: LabelFilter): string {
  let high = 0;
  let low = 0;
  for (const label of labels) {
    if (label.value === '' || (filter !== undefined && !keeps(filter, label))) continue;
    const hash = sharedLabel(label);
    high = (high + hash.high) | 0;
    low = (low + hash.low) | 0;
  }
  return String.fromCharCode(high, high >>> 16, low, low >>> 16);
}

/** Returns a map key that spells out labels that are sorted by name. */
export function labelsKey(labels: readonly Label[]): string {
  let key = '';
  for (const { name, value } of labels) key += `${name}\xff${value}\xff`;
  return key;
}

/** Returns a label's value. PromQL treats a missing label as an empty one. */
export function labelValue(labels: readonly Label[], name: string): string {
  for (const label of labels) if (label.name === name) return label.value;
  return '';
}

/** Returns the elements, or throws an `EvaluationError` with Prometheus' message if two have the same labels. */
export function distinct(
  elements: readonly Element[],
  problem = 'vector cannot contain metrics with the same labelset',
): readonly Element[] {
  if (hasRepeats(elements)) throw new EvaluationError(problem);
  return elements;
}

export function matchesAll(matchers: readonly Matcher[], labels: readonly Label[]): boolean {
  return matchers.every(({ name, matches }) => matches(labelValue(labels, name)));
}

/** Whether any of the selectors matches the labels. */
export function isSelected(selectors: readonly Pick<Selector, 'matchers'>[], labels: readonly Label[]): boolean {
  return selectors.some(({ matchers }) => matchesAll(matchers, labels));
}

export function sortedByName(labels: readonly Label[]): readonly Label[] {
  return labels.toSorted((a, b) => compareText(a.name, b.name));
}

/** Gives a label another name, and sorts the labels again. */
export function renameLabel(labels: readonly Label[], from: string, to: string): readonly Label[] {
  return sortedByName(labels.map((label) => (label.name === from ? { name: to, value: label.value } : label)));
}

export function labelsOf(entries: Iterable<readonly [name: string, value: string]>): readonly Label[] {
  return Array.from(entries, ([name, value]) => ({ name, value }));
}

/** Returns names and values in turn, which is how snapshots and parts store labels. */
export function labelsToTexts(labels: readonly Label[]): readonly string[] {
  const texts: string[] = [];
  for (const { name, value } of labels) texts.push(name, value);
  return texts;
}

export function labelsFromTexts(texts: readonly string[]): readonly Label[] {
  const labels: Label[] = [];
  for (let at = 0; at < texts.length; at += 2) labels.push({ name: texts[at] ?? '', value: texts[at + 1] ?? '' });
  return labels;
}

/** Groups items by their labels, or by those that a filter keeps. */
export function groupByLabels<Item extends { readonly labels: readonly Label[] }>(
  items: readonly Item[],
  filter?: LabelFilter,
): Iterable<{ readonly labels: readonly Label[]; readonly members: readonly Item[] }> {
  const groups = new Map<string, { readonly labels: readonly Label[]; readonly members: Item[] }>();
  for (const item of items) {
    const key = seriesKey(item.labels, filter);
    const group = groups.get(key);
    if (group !== undefined) group.members.push(item);
    else groups.set(key, { labels: filter ? filterLabels(item.labels, filter) : item.labels, members: [item] });
  }
  return groups.values();
}

/** Sorts labels by name and drops empty ones. */
export function sortedLabels(labels: readonly Label[]): readonly Label[] {
  // Nearly all senders have done both.
  const isInOrder = ({ name, value }: Label, at: number): boolean =>
    value !== '' && (at === 0 || compareText(labels[at - 1]?.name ?? '', name) <= 0);
  if (labels.every(isInOrder)) return labels;
  return labels.filter(({ value }) => value !== '').sort((a, b) => compareText(a.name, b.name));
}
