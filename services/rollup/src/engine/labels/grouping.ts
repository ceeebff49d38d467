import { type Grouping, METRIC_NAME } from '@tandem/prometheus/promql';
import { type Label } from '@tandem/prometheus/series';

/** Selects labels by name, either the listed ones (`by`) or all others (`without`). */
export type LabelChoice = Grouping;

/** Puts all series in one group. */
export const NO_LABELS: LabelChoice = { mode: 'by', labels: [] };
/** Keeps all labels except the metric name. */
export const NAMELESS: LabelChoice = { mode: 'without', labels: [METRIC_NAME] };

/** Returns the labels that identify an aggregation's groups. `without` also drops the metric name. */
export function choiceOf(grouping: Grouping): LabelChoice {
  return grouping.mode === 'by' ? grouping : narrow(grouping, NAMELESS);
}

/** Applies a filter and preserves the order of the labels. */
export function chosen(labels: readonly Label[], { mode, labels: names }: LabelChoice): readonly Label[] {
  return labels.filter(({ name }) => names.includes(name) === (mode === 'by'));
}

/** Returns a filter that keeps only the labels that both filters keep. */
export function narrow(one: LabelChoice, other: LabelChoice): LabelChoice {
  if (one.mode === 'without' && other.mode === 'without') {
    return { mode: 'without', labels: [...new Set([...one.labels, ...other.labels])] };
  }
  const [kept, rest] = one.mode === 'by' ? [one, other] : [other, one];
  return { mode: 'by', labels: kept.labels.filter((name) => rest.labels.includes(name) === (rest.mode === 'by')) };
}

/** Returns a filter that also drops the given labels. */
export function except(choice: LabelChoice, names: readonly string[]): LabelChoice {
  return names.length === 0 ? choice : narrow(choice, { mode: 'without', labels: names });
}

/** Returns a map key for labels that are sorted by name. */
export function labelsKey(labels: readonly Label[]): string {
  let key = '';
  for (const { name, value } of labels) key += `${name}\xff${value}\xff`;
  return key;
}
