// Counts the series of every metric of every scrape target on all servers, and lists them where the counts differ.
// A difference is only a suspicion, because healthy replicas differ too. The samples decide.
import { compareText } from '@tandem/admin/text/words';
import { labelsKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import type { StoreSeries } from '@tandem/query-api';

import {
  FAMILY_LABELS,
  JOB_LABELS,
  type Labels,
  listsOf,
  metricOf,
  oneOf,
  only,
  type Selector,
  without,
} from '../servers/selectors.ts';
import type { Listed, Server } from '../servers/server.ts';
import type { Joined, Sides } from '../servers/sides.ts';
import { Draw } from './draw.ts';
import { listFamilies } from './list-families.ts';
import { inTurns, shuffled } from './order.ts';
import { type Part, partsOf } from './parts.ts';
import { Tally } from './tally.ts';

/** This bounds the memory for each of the two kinds of suspects. */
const MAX_SUSPECTS = 50_000;

interface Suspects {
  readonly parts: Part[];
  series: number;
}

export class Census {
  readonly tally = new Tally();
  readonly draw: Draw;
  /** The numbers of series that differ and will not be read. */
  readonly unread = { dropped: 0, withoutNumber: 0, onlyStored: 0, overBudget: 0 };
  readonly #sides: Sides;
  readonly #seed: number;
  readonly #ofAllReferences: Suspects = { parts: [], series: 0 };
  readonly #ofSomeReferences: Suspects = { parts: [], series: 0 };
  /** By how many samples each `up` of the store differs from that of the fullest reference. */
  readonly #ups = new Map<string, { readonly labels: Labels; readonly difference: number }>();

  constructor(sides: Sides, seed: number, maxSeries: number) {
    this.#sides = sides;
    this.#seed = seed;
    this.draw = new Draw(seed, maxSeries);
  }

  /** @param onProgress gets the share of this selector that is done */
  async count(scope: Selector, onProgress: (share: number) => void): Promise<void> {
    const metrics = await this.#sides.valuesOf(METRIC_NAME, scope);
    const named = (names: readonly string[]): Selector => [oneOf(METRIC_NAME, names), ...without(scope, [METRIC_NAME])];
    const by = [...FAMILY_LABELS, ...this.#sides.pairLabels];
    const ask = (server: Server, matchers: Selector): Promise<readonly Listed[]> => server.countSeries(matchers, by);
    const lists = listsOf(metrics);
    for (const [done, list] of lists.entries()) {
      onProgress(done / lists.length);
      for await (const counts of this.#sides.gather(named(list), { ask, isCount: true }))
        await this.#compareCounts(scope, counts);
    }
    if (metrics.includes('up')) await this.#countScrapes(named(['up']));
  }

  /** The series that the store lacks or has twice. Those that all references have come first, and jobs take turns. */
  get suspects(): readonly Part[] {
    return [this.#ofAllReferences, this.#ofSomeReferences].flatMap(({ parts }) => {
      const mixed = shuffled(parts, this.#seed, ({ wanted }) => labelsKey(wanted[0] ?? []));
      return inTurns(Map.groupBy(mixed, ({ wanted }) => jobOf(wanted[0] ?? [])).values());
    });
  }

  /** Returns `up` of the scrape targets whose number of scrapes differs most. Others fill up the count. */
  unevenTargets(count: number): readonly Part[] {
    const ups = shuffled(this.#ups.values(), this.#seed, ({ labels }) => labelsKey(labels));
    const uneven = ups.toSorted((a, b) => b.difference - a.difference);
    return partsOf(
      sorted(uneven.slice(0, count).map(({ labels }) => labels)),
      ups.map(({ labels }) => labels),
    );
  }

  async #compareCounts(scope: Selector, counts: readonly Joined<Listed>[]): Promise<void> {
    const differing: Labels[] = [];
    for (const { scraped, references, stored } of counts) {
      const inStore = sumOf(stored);
      if (references.length === 0) this.unread.onlyStored += inStore;
      else if (
        references.every(({ value }) => value === inStore) &&
        inStore * serversIn(references) === sumOf(references)
      ) {
        this.tally.add(scraped, true);
        this.draw.offer(scope, scraped, inStore);
      } else differing.push(scraped);
    }
    for (const families of Map.groupBy(differing, jobOf).values()) await this.#compareSeries(scope, families);
  }

  async #compareSeries(scope: Selector, families: readonly Labels[]): Promise<void> {
    const by = [...FAMILY_LABELS, ...this.#sides.pairLabels];
    const wanted = new Map(families.map((family) => [labelsKey(family), { family, stored: 0 }]));
    for await (const listed of listFamilies(this.#sides, scope, families)) {
      const suspects: Joined<Listed>[] = [];
      for (const series of listed) {
        const entry = wanted.get(labelsKey(only(series.scraped, by)));
        if (entry === undefined) continue;
        if (series.references.length === 0) this.unread.onlyStored++;
        else if (series.isDropped && series.stored.length === 0) this.unread.dropped++;
        else {
          this.tally.add(series.scraped, series.stored.length > 0);
          if (series.stored.length === 1) entry.stored++;
          else suspects.push(series);
        }
      }
      this.#suspect(
        suspects,
        listed.map(({ scraped }) => scraped),
      );
    }
    for (const { family, stored } of wanted.values()) if (stored > 0) this.draw.offer(scope, family, stored);
  }

  #suspect(all: readonly Joined<Listed>[], known: readonly Labels[]): void {
    // Some stores keep no NaN and no native histograms, which can be many series. One stands for each metric.
    const hasNumber = ({ references }: Joined<Listed>): boolean => references.some(({ value }) => !Number.isNaN(value));
    const others = shuffled(
      all.filter((series) => !hasNumber(series)),
      this.#seed,
      ({ labels }) => labelsKey(labels),
    );
    const kept = [...all.filter(hasNumber), ...new Map(others.map((series) => [metricOf(series), series])).values()];
    this.unread.withoutNumber += others.filter(({ stored }) => stored.length === 0).length;
    const kindOf = ({ references }: Joined<Listed>): Suspects =>
      serversIn(references) === this.#sides.references.length ? this.#ofAllReferences : this.#ofSomeReferences;
    for (const [suspects, some] of Map.groupBy(kept, kindOf)) {
      const wanted = sorted(some.map(({ scraped }) => scraped)).slice(0, MAX_SUSPECTS - suspects.series);
      this.unread.overBudget += some.length - wanted.length;
      suspects.series += wanted.length;
      for (const part of partsOf(wanted, known)) suspects.parts.push(part);
    }
  }

  async #countScrapes(up: Selector): Promise<void> {
    for await (const counts of this.#sides.gather(up, { ask: (server, matchers) => server.countScrapes(matchers) })) {
      for (const { scraped, references, stored } of counts) {
        if (references.length === 0 || stored.length === 0) continue;
        this.#ups.set(labelsKey(scraped), { labels: scraped, difference: differenceOf(references, stored) });
      }
    }
  }
}

/** Adds up the slices of time. One scrape more in a slice is what a change of replicas can leave. */
function differenceOf(references: readonly StoreSeries[], stored: readonly StoreSeries[]): number {
  let difference = 0;
  for (const atMs of new Set(references.flatMap(({ times }) => times))) {
    const mostIn = (counts: readonly StoreSeries[]): number =>
      Math.max(...counts.map(({ times, values }) => values[times.indexOf(atMs)] ?? 0));
    const lacking = mostIn(references) - mostIn(stored);
    difference += Math.max(lacking, -lacking - 1);
  }
  return difference;
}

function jobOf(labels: Labels): string {
  return labelsKey(only(labels, JOB_LABELS));
}

function sumOf(counts: readonly Listed[]): number {
  return counts.reduce((sum, { value }) => sum + value, 0);
}

function serversIn(items: readonly Listed[]): number {
  return new Set(items.map(({ server }) => server)).size;
}

function sorted(series: readonly Labels[]): readonly Labels[] {
  return series
    .map((labels) => ({ labels, key: labelsKey(labels) }))
    .sort((a, b) => compareText(a.key, b.key))
    .map(({ labels }) => labels);
}
