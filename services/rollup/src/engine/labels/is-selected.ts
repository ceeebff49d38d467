import { type Selector } from '@tandem/prometheus/promql';
import { type Label } from '@tandem/prometheus/series';

/** Whether any of the selectors matches the labels. */
export function isSelected(selectors: readonly Selector[], labels: readonly Label[]): boolean {
  return selectors.some(({ matchers }) =>
    matchers.every(({ name, matches }) => matches(labels.find((label) => label.name === name)?.value ?? '')),
  );
}
