// What entries save, and which queries they change.
import type { EntrySavings, QueryEffect } from '@tandem/api/savings';
import { matchesAll } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { type AggregateEntry, entryFinder, isQuantile, kindOf, NO_MERGED_QUANTILES } from '../entries/index.ts';
import { effectOn, type Treatment } from './effects.ts';
import { type Inventory, keysWithout, scrapeIntervalOf, type Seen, valueCounts } from './inventory.ts';
import type { Use } from './query-uses.ts';
import type { ReadQuery } from './read-query.ts';

/** The entries of one target. */
export interface Entries {
  readonly entries: readonly AggregateEntry[];
  readonly intervalMs: number;
}

/** The series of one metric that an entry takes. */
interface Taken {
  readonly metric: string;
  readonly series: readonly Seen[];
  /** Those of its series that no entry takes. */
  readonly others: readonly Seen[];
}

export function judgeEntries(
  { entries, intervalMs }: Entries,
  inventory: Inventory,
  queries: readonly ReadQuery[],
): readonly Omit<EntrySavings, 'target'>[] {
  const entryFor = entryFinder(entries);
  const taken = new Map(entries.map((entry): [AggregateEntry, Taken[]] => [entry, []]));
  for (const [metric, all] of inventory.metrics) {
    const byEntry = new Map<AggregateEntry | undefined, Seen[]>();
    for (const seen of all) entryOf(byEntry, entryFor(seen.labels), () => []).push(seen);
    for (const [entry, series] of byEntry)
      if (entry !== undefined) taken.get(entry)?.push({ metric, series, others: byEntry.get(undefined) ?? [] });
  }
  return Array.from(taken, ([entry, metrics]) => {
    const merged = metrics
      .map((each) => ({ ...each, series: each.series.filter(({ labels }) => !isQuantile(labels)) }))
      .filter(({ series }) => series.length > 0);
    const series = merged.flatMap((each) => each.series);
    const aggregates = keysWithout(series, entry.without).size;
    return {
      match: entry.match,
      without: entry.without,
      series: series.length,
      aggregates,
      samplesPerMinute: inventory.samplesPerMinute(series),
      aggregateSamplesPerMinute: Math.round((aggregates * 60_000) / intervalMs),
      problems: metrics.flatMap((each) => problemsOf(each, entry, intervalMs, inventory)),
      queries: queries.flatMap((query) => firstEffect(query, merged, entry, intervalMs) ?? []),
    };
  });
}

/** Returns the reasons why the aggregate of a metric would be wrong, whatever is asked of it. */
export function problemsOf(
  { metric, series, others }: Taken,
  entry: AggregateEntry,
  intervalMs: number,
  { declared }: Inventory,
): readonly string[] {
  const type = declared.get(metric);
  const scrapeMs = scrapeIntervalOf(series) ?? intervalMs;
  const raw = keysWithout(others, []);
  const problems = [
    series.some(({ labels }) => isQuantile(labels)) && `${NO_MERGED_QUANTILES}; add quantile="" to match`,
    entry.type === undefined && type !== undefined && type !== kindOf(metric) && `it is a ${type}; add type: ${type}`,
    intervalMs % scrapeMs !== 0 &&
      `it is scraped every ${scrapeMs / 1000}s; make aggregate_interval a multiple of that`,
    raw.size > 0 &&
      [...keysWithout(series, entry.without)].some((key) => raw.has(key)) &&
      'one of its series has the labels of an aggregate already',
  ];
  return problems.flatMap((problem) => (problem === false ? [] : `${metric}: ${problem}`));
}

export function readsMetric({ selector }: Use, metric: string): boolean {
  return selector.matchers.every(({ name, matches }) => name !== METRIC_NAME || matches(metric));
}

export function treatmentOf(
  { metric, series }: Pick<Taken, 'metric' | 'series'>,
  entry: Omit<AggregateEntry, 'match'>,
  intervalMs: number,
): Treatment {
  const counts = valueCounts(series);
  const kind = series.some(({ isHistogram }) => isHistogram) ? 'counter' : kindOf(metric, entry);
  return { dropped: entry.without.filter((name) => counts.has(name)), kind, gauges: entry.gauges, intervalMs };
}

function firstEffect(
  { place, text, uses }: ReadQuery,
  metrics: readonly Taken[],
  entry: AggregateEntry,
  intervalMs: number,
): QueryEffect | undefined {
  const effects = uses.flatMap((use) => {
    const matchers = use.selector.matchers.filter(({ name }) => !entry.without.includes(name));
    return metrics
      .filter(
        ({ metric, series }) => readsMetric(use, metric) && series.some(({ labels }) => matchesAll(matchers, labels)),
      )
      .flatMap((taken) => {
        const effect = effectOn(use, treatmentOf(taken, entry, intervalMs));
        return effect === undefined ? [] : { ...effect, metric: taken.metric };
      });
  });
  const worst = effects.find(({ effect }) => effect === 'breaks') ?? effects[0];
  return worst && { place, query: text, ...worst };
}
