import { type Grouping, METRIC_NAME } from '@tandem/prometheus/promql';
import { type Label } from '@tandem/prometheus/series';

/** A choice among the labels of a series by their names: those of the list, or all others. */
export type LabelChoice = Grouping;

/** Everything is one group. */
export const NO_LABELS: LabelChoice = { mode: 'by', labels: [] };
/** Everything but the metric's name. */
export const NAMELESS: LabelChoice = { mode: 'without', labels: [METRIC_NAME] };

/** The labels that tell the groups of an aggregation apart: `without` takes the metric's name away, too. */
export function choiceOf(grouping: Grouping): LabelChoice {
  return grouping.mode === 'by' ? grouping : narrow(grouping, NAMELESS);
}

/** The chosen labels, in their order. */
export function chosen(labels: readonly Label[], { mode, labels: names }: LabelChoice): readonly Label[] {
  return labels.filter(({ name }) => names.includes(name) === (mode === 'by'));
}

/** What both choices keep. */
export function narrow(one: LabelChoice, other: LabelChoice): LabelChoice {
  if (one.mode === 'without' && other.mode === 'without') {
    return { mode: 'without', labels: [...new Set([...one.labels, ...other.labels])] };
  }
  const [kept, rest] = one.mode === 'by' ? [one, other] : [other, one];
  return { mode: 'by', labels: kept.labels.filter((name) => rest.labels.includes(name) === (rest.mode === 'by')) };
}

/** A choice without some labels more. */
export function except(choice: LabelChoice, names: readonly string[]): LabelChoice {
  return names.length === 0 ? choice : narrow(choice, { mode: 'without', labels: names });
}

/** A text that is the same for the same labels, which are in the order of their names. */
export function labelsKey(labels: readonly Label[]): string {
  let key = '';
  for (const { name, value } of labels) key += `${name}\xff${value}\xff`;
  return key;
}
