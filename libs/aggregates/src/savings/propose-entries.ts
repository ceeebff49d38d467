// Proposes the entries that save most without changing any query.
import { compareText } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import { type AggregateEntry, kindOf } from '../entries/index.ts';
import { effectOn } from './effects.ts';
import { type Inventory, keysWithout, type Seen, valueCounts } from './inventory.ts';
import { problemsOf, readsMetric, treatmentOf } from './judge-entries.ts';
import type { Use } from './query-uses.ts';

interface Options {
  readonly inventory: Inventory;
  readonly uses: readonly Use[];
  readonly intervalMs: number;
  readonly isDroppable: (label: string) => boolean;
}

type Proposed = Omit<AggregateEntry, 'match'> & { readonly saved: number };

/** Returns entries for metrics by name, those that save most first. `up` is left alone, because faults are found by it. */
export function proposeEntries(options: Options): readonly AggregateEntry[] {
  const byTreatment = new Map<
    string,
    { readonly entry: Omit<AggregateEntry, 'match'>; match: string[]; saved: number }
  >();
  for (const [metric, series] of options.inventory.metrics) {
    const best = metric === 'up' ? undefined : bestFor(metric, series, options);
    if (best === undefined) continue;
    const { saved, ...entry } = best;
    const same = entryOf(byTreatment, JSON.stringify(entry), () => ({ entry, match: [], saved: 0 }));
    same.match.push(/^[A-Za-z_:][\w:]*$/u.test(metric) ? metric : `{${JSON.stringify(metric)}}`);
    same.saved += saved;
  }
  return [...byTreatment.values()]
    .sort((a, b) => b.saved - a.saved)
    .map(({ entry, match }) => ({ match: match.sort(compareText), ...entry }));
}

function bestFor(metric: string, all: readonly Seen[], options: Options): Proposed | undefined {
  const { inventory, intervalMs, isDroppable } = options;
  const uses = options.uses.filter((use) => readsMetric(use, metric));
  const candidates = [...valueCounts(all)].flatMap(([name, count]) => (count > 1 && isDroppable(name) ? name : []));
  const kind = inventory.declared.get(metric) ?? (uses.some(({ isGrowth }) => isGrowth) ? 'counter' : kindOf(metric));
  const type = kind === kindOf(metric) || all.some(({ isHistogram }) => isHistogram) ? {} : { type: kind };
  const proposals = (kind === 'gauge' ? (['sum', 'max', 'min'] as const) : (['sum'] as const)).flatMap((gauges) => {
    const treatment = treatmentOf({ metric, series: all }, { without: [], gauges, ...type }, intervalMs);
    const without = candidates
      .filter((name) => uses.every((use) => effectOn(use, { ...treatment, dropped: [name] }) === undefined))
      .sort(compareText);
    const isTaken = ({ labels }: Seen): boolean => labels.some(({ name }) => without.includes(name));
    const taken = { metric, series: all.filter(isTaken), others: all.filter((seen) => !isTaken(seen)) };
    const entry = { without, gauges, ...type };
    const saved = taken.series.length - keysWithout(taken.series, without).size;
    const isSound = saved > 0 && problemsOf(taken, { ...entry, match: [] }, intervalMs, inventory).length === 0;
    return isSound ? { ...entry, saved } : [];
  });
  return proposals.sort((a, b) => b.saved - a.saved)[0];
}
