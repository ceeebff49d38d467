import type { LabelCost } from '@tandem/api/savings';
import { compareText } from '@tandem/prometheus/series';
import { seriesKey } from '@tandem/promql';
import { entryOf } from '@tandem/runtime/maps';

import { type Inventory, keysWithout, type Seen, valueCounts } from './inventory.ts';

/** Returns the labels by the series that dropping them would save, the costliest first. */
export function labelCosts({ metrics }: Inventory, isDroppable: (label: string) => boolean): readonly LabelCost[] {
  const costs = new Map<string, { readonly labels: readonly string[]; series: number; metrics: number }>();
  for (const series of metrics.values()) {
    for (const labels of twinsIn(series, isDroppable)) {
      const saved = series.length - keysWithout(series, labels).size;
      if (saved === 0) continue;
      const cost = entryOf(costs, labels.join(), () => ({ labels, series: 0, metrics: 0 }));
      cost.series += saved;
      cost.metrics++;
    }
  }
  return [...costs.values()].sort((a, b) => b.series - a.series || compareText(a.labels.join(), b.labels.join()));
}

/** Groups the labels that always change together, as `pod` and `instance` do. Dropping one of those saves nothing. */
function twinsIn(series: readonly Seen[], isDroppable: (label: string) => boolean): readonly (readonly string[])[] {
  const groups: { readonly count: number; readonly labels: string[] }[] = [];
  for (const [name, count] of [...valueCounts(series)].sort(([a], [b]) => compareText(a, b))) {
    if (count === 1 || !isDroppable(name)) continue;
    const pairsWith = (others: readonly string[]): number =>
      new Set(series.map(({ labels }) => seriesKey(labels, { mode: 'by', labels: [name, ...others] }))).size;
    const twins = groups.find((group) => group.count === count && pairsWith(group.labels) === count);
    if (twins === undefined) groups.push({ count, labels: [name] });
    else twins.labels.push(name);
  }
  return groups.map(({ labels }) => labels);
}
