// What entries save, and which queries they change.
import type { EntrySavings, QueryEffect } from '@tandem/api/savings';
import { matchesAll } from '@tandem/promql';
import { metricOf, parseSelector, type Selector } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { type AggregateEntry, entryFinder, isQuantile, NO_MERGED_QUANTILES } from '../entries/index.ts';
import { effectOn, namedLabels } from './effects.ts';
import { type Inventory, keysWithout, type Seen, valueCounts } from './inventory.ts';
import { mayOverlap } from './overlap.ts';
import type { Use } from './query-uses.ts';
import type { ReadQuery } from './read-query.ts';
import { type Matched, type Treatment, treatmentOf } from './treatment.ts';

/** The entries of one target. */
export interface Entries {
  readonly entries: readonly AggregateEntry[];
  /** Its `aggregate_interval`, if it has one. */
  readonly intervalMs: number | undefined;
}

/** It stands for the metrics of a selector without a name, of which the log has none. */
const ANY_METRIC = 'any metric';

export function judgeEntries(
  { entries, intervalMs }: Entries,
  inventory: Inventory,
  queries: readonly ReadQuery[],
): readonly Omit<EntrySavings, 'target'>[] {
  const entryFor = entryFinder(entries);
  const matched = new Map(entries.map((entry): [AggregateEntry, Matched[]] => [entry, []]));
  for (const [metric, all] of inventory.metrics) {
    const byEntry = new Map<AggregateEntry | undefined, Seen[]>();
    for (const seen of all) entryOf(byEntry, entryFor(seen.labels), () => []).push(seen);
    for (const [entry, series] of byEntry)
      if (entry !== undefined) matched.get(entry)?.push({ metric, series, others: byEntry.get(undefined) ?? [] });
  }
  return Array.from(matched, ([entry, metrics]) => {
    const settings = { ...entry, intervalMs };
    const treatments = new Map(metrics.map((each) => [each.metric, treatmentOf(each, settings, inventory)]));
    const present = [...treatments.values()];
    const series = present.flatMap(({ taken }) => taken);
    // A selector without a name is meant for whatever fits.
    const summaries = metrics.filter(
      ({ metric, series: own }) =>
        own.some(({ labels }) => isQuantile(labels)) && selectorsOf(entry).map(metricOf).includes(metric),
    );
    const effects = new Effects(entry, inventory, (metric) =>
      entryOf(treatments, metric, () => treatmentOf({ metric, series: [], others: [] }, settings, inventory)),
    );
    return {
      match: entry.match,
      without: entry.without,
      series: series.length,
      aggregates: keysWithout(series, entry.without).size,
      samplesPerMinute: inventory.samplesPerMinute(series),
      aggregateSamplesPerMinute: Math.round(present.reduce((sum, each) => sum + each.samplesPerMinute, 0)),
      problems: [
        ...summaries.map(({ metric }) => `${metric}: ${NO_MERGED_QUANTILES}, so they are sent raw`),
        ...present.flatMap(({ problems }) => problems),
      ],
      queries: queries.flatMap((query) => effects.worstOn(query) ?? []),
    };
  });
}

function selectorsOf({ match }: AggregateEntry): readonly Selector[] {
  return match.map(parseSelector).flatMap((parsed) => (parsed.ok ? parsed.value : []));
}

/** What one entry does to queries. */
class Effects {
  readonly #without: readonly string[];
  readonly #selectors: readonly Selector[];
  readonly #inventory: Inventory;
  readonly #treatmentOf: (metric: string) => Treatment;
  /** The metrics that the log has or the entry names. */
  readonly #known: ReadonlySet<string>;
  readonly #inScope = new Map<
    string,
    { readonly series: readonly Seen[]; readonly labels: ReadonlyMap<string, number> }
  >();

  constructor(entry: AggregateEntry, inventory: Inventory, treatments: (metric: string) => Treatment) {
    this.#without = entry.without;
    this.#selectors = selectorsOf(entry);
    this.#inventory = inventory;
    this.#treatmentOf = treatments;
    const named = this.#selectors.map(metricOf);
    const others = named.includes(undefined) ? inventory.metrics.keys() : [];
    this.#known = new Set([...named.filter((name) => name !== undefined), ...others]);
  }

  worstOn({ place, text, uses, isUnreadable }: ReadQuery): QueryEffect | undefined {
    const effects = uses.flatMap((use) =>
      this.#metricsOf(use, isUnreadable).flatMap((metric) => this.#on(use, metric, isUnreadable) ?? []),
    );
    const worst = effects.find(({ effect }) => effect === 'breaks') ?? effects[0];
    return worst && { place, query: text, ...worst };
  }

  /** @param isGuess whether the use is a mere word, which counts only if it is known as a metric */
  #metricsOf({ selector }: Use, isGuess: boolean): readonly string[] {
    const overlaps = (metric?: string): boolean => this.#selectors.some((own) => mayOverlap(selector, own, metric));
    const name = metricOf(selector);
    if (name !== undefined) return (!isGuess || this.#known.has(name)) && overlaps(name) ? [name] : [];
    const known = [...this.#known].filter(overlaps);
    const isOpen = this.#selectors.some((own) => metricOf(own) === undefined && mayOverlap(selector, own));
    return known.length === 0 && isOpen && !isGuess ? [ANY_METRIC] : known;
  }

  #on(use: Use, metric: string, isGuess: boolean): Omit<QueryEffect, 'place' | 'query'> | undefined {
    const { series, labels } = entryOf(this.#inScope, metric, () => {
      const isInScope = (seen: Seen): boolean =>
        this.#selectors.some(({ matchers }) => matchesAll(matchers, seen.labels));
      const own = this.#inventory.metrics.get(metric)?.filter(isInScope) ?? [];
      return { series: own, labels: valueCounts(own) };
    });
    if (series.length > 0 && series.every((seen) => isQuantile(seen.labels))) return undefined;
    // An exporter does not add labels for its errors, so those that no series has are not dropped.
    const named = namedLabels(use);
    const dropped = this.#without.filter((name) => series.length === 0 || labels.has(name) || named.includes(name));
    const effect = dropped.length === 0 ? undefined : effectOn(use, dropped, this.#treatmentOf(metric));
    if (effect === undefined) return undefined;
    const reason = isGuess ? 'it cannot be read, and names this metric' : effect.reason;
    return { ...effect, metric, reason: series.length > 0 ? reason : `${reason} (the entry has no such series now)` };
  }
}
