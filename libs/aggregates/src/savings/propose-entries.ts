// Proposes the entries that save most without changing any query.
import type { UnusedMetric } from '@tandem/api/savings';
import { compareText } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import { type AggregateEntry, isOfPrometheus, type MetricKind } from '../entries/index.ts';
import { asAggregated, isRaw } from '../forms/form.ts';
import { effectOn, namedLabels } from './effects.ts';
import { type Inventory, keysWithout, type Seen, valueCounts } from './inventory.ts';
import { allowsMetric, isNameless } from './overlap.ts';
import type { Use } from './query-uses.ts';
import type { ReadQuery } from './read-query.ts';
import { treatmentOf } from './treatment.ts';

interface Options {
  readonly inventory: Inventory;
  readonly queries: readonly ReadQuery[];
  readonly isDroppable: (label: string) => boolean;
}

export interface Proposal {
  /** For metrics by name, those that save most first. */
  readonly entries: readonly AggregateEntry[];
  /** The metrics that no query names, those with most series first. */
  readonly unused: readonly UnusedMetric[];
  /** The queries that name no metric, and so keep labels of all. */
  readonly obstacles: readonly ReadQuery[];
}

type Proposed = Omit<AggregateEntry, 'match'> & { readonly saved: number };

/** Only a metric that some query combines is proposed, because only then is it known that its aggregate means anything. */
export function proposeEntries(options: Options): Proposal {
  const { inventory, queries, isDroppable } = options;
  const all = queries.flatMap(({ uses }) => uses);
  const nameless = all.filter(({ selector }) => isNameless(selector));
  const named = all.filter((use) => !nameless.includes(use));
  const byTreatment = new Map<string, { readonly entry: Omit<Proposed, 'saved'>; match: string[]; saved: number }>();
  const unused: UnusedMetric[] = [];
  for (const [metric, series] of inventory.metrics) {
    if (isOfPrometheus(metric)) continue;
    const uses = named.filter(({ selector }) => allowsMetric(selector, metric));
    if (uses.length === 0) unused.push({ metric, series: series.length });
    const isCombined = uses.some(({ combine }) => combine === 'sum' || combine === 'min' || combine === 'max');
    const best = isCombined ? bestFor(metric, series, [...uses, ...nameless], options) : undefined;
    if (best === undefined) continue;
    const { saved, ...entry } = best;
    const same = entryOf(byTreatment, JSON.stringify(entry), () => ({ entry, match: [], saved: 0 }));
    same.match.push(/^[A-Za-z_:][\w:]*$/u.test(metric) ? metric : `{${JSON.stringify(metric)}}`);
    same.saved += saved;
  }
  const isObstacle = (use: Use): boolean =>
    nameless.includes(use) &&
    (use.combine !== 'listing' || use.labels.mode !== 'by' || namedLabels(use).some(isDroppable));
  return {
    entries: [...byTreatment.values()]
      .sort((a, b) => b.saved - a.saved)
      .map(({ entry, match }) => ({ match: match.sort(compareText), ...entry })),
    unused: unused.sort((a, b) => b.series - a.series || compareText(a.metric, b.metric)),
    obstacles: queries.filter(({ uses }) => uses.some(isObstacle)),
  };
}

function bestFor(metric: string, all: readonly Seen[], uses: readonly Use[], options: Options): Proposed | undefined {
  const { inventory, isDroppable } = options;
  const candidates = [...valueCounts(all)].flatMap(([name, count]) => (count > 1 && isDroppable(name) ? name : []));
  const type = typeFor(metric, all, uses, inventory);
  const proposals = (['sum', 'max', 'min'] as const).flatMap((gauges) => {
    const settings = { gauges, ...(type && { type }) };
    const whole = treatmentOf(
      { metric, series: all, others: [] },
      { ...settings, without: [], intervalMs: undefined },
      inventory,
    );
    const without = candidates
      .filter((name) => uses.every((use) => effectOn(use, [name], whole) === undefined))
      .sort(compareText);
    const isTaken = ({ labels }: Seen): boolean => labels.some(({ name }) => without.includes(name));
    const matched = { metric, series: all.filter(isTaken), others: all.filter((seen) => !isTaken(seen)) };
    const { taken, problems } = treatmentOf(matched, { ...settings, without, intervalMs: undefined }, inventory);
    const saved = taken.length - keysWithout(taken, without).size;
    return saved > 0 && problems.length === 0 ? { without, ...settings, saved } : [];
  });
  return proposals.sort((a, b) => b.saved - a.saved)[0];
}

/** Returns the type that the queries take a metric for, unless the aggregator would find out by itself. */
function typeFor(
  metric: string,
  all: readonly Seen[],
  uses: readonly Use[],
  inventory: Inventory,
): MetricKind | undefined {
  const used = uses.some(({ isGrowth }) => isGrowth) ? 'counter' : 'gauge';
  const forms = [...new Set(all.map(inventory.formsOf(metric, { intervalMs: undefined })))];
  const isSettled = forms.every((form) => {
    const found = asAggregated(form);
    return found === undefined ? !isRaw(form) : found.isCertain || found.kind === used || found.kind === 'counter';
  });
  const isDeclared = ['counter', 'gauge'].includes(inventory.types.of(metric).declared ?? '');
  // Queries read counters without a rate too, so they cannot show that a metric which only rises is a gauge.
  const mayBeCounter = used === 'gauge' && all.some(({ evidence }) => evidence.movement.keepsRising);
  return isSettled || isDeclared || mayBeCounter ? undefined : used;
}
