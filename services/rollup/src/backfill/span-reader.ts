import { TENANT_LABEL } from '@tandem/alertmanager';
import { fingerprintOf, type Label } from '@tandem/prometheus/series';
import { labelsKey } from '@tandem/promql';
import type { TimeRange } from '@tandem/promql/window';
import type { ListedHistogram, StoreSeries } from '@tandem/query-api';
import { ByteWriter, encodeName, nameToText, type PartSeries, UNMATCHED, writeChunk } from '@tandem/rules/parts';
import { hideName, recordElements } from '@tandem/rules/reads';
import { entryOf } from '@tandem/runtime/maps';

import { HISTORY_PARTITION } from '../long-windows/part-index.ts';
import { restoreHistograms } from './histograms.ts';
import { type Ongoing, ONGOING_MS, ongoingAmong } from './ongoing.ts';
import { seriesText } from './query-text.ts';
import type { ComputedSelection, RawSelection, Selection } from './selections.ts';
import type { Place, SeriesPlaces } from './series-places.ts';
import { stepsIn, type StoreReader, timesOf } from './store-reader.ts';

const HISTORY: Place = { partition: HISTORY_PARTITION, cluster: '' };

export interface PlacedSeries extends PartSeries {
  readonly partition: number;
}

export interface SpanReaderOptions {
  readonly store: Pick<StoreReader, 'samples' | 'evaluate'>;
  readonly places: Pick<SeriesPlaces, 'find' | 'clusterOf' | 'has' | 'candidatesFor'>;
  readonly tenant: string;
  readonly replicaLabel: string;
  /** Labels that the store has and the stream does not. */
  readonly dropLabels: readonly string[];
  readonly isNanStale: boolean;
  /** The time at which the places were learned, Unix ms. */
  readonly nowMs: number;
}

interface Misfit {
  readonly stored: readonly Label[];
  readonly computed: readonly Label[];
}

/** A float, a native histogram or a stale marker. */
type Entry = readonly [timeMs: number, value: number | ListedHistogram | 'stale'];

interface ReadSeries {
  readonly labels: readonly Label[];
  readonly entries: readonly Entry[];
}

/** Says that a series does not count yet. */
export function unmatchedWarning(example: readonly Label[]): string {
  const which = `series that Tandem has not received, such as ${seriesText(example)}`;
  return `the store has ${which}: the past of each counts only once it arrives`;
}

/** Reads a selection's samples in one span from the store, and encodes them as the stream would have had them. */
export class SpanReader {
  readonly #options: SpanReaderOptions;
  readonly #writer = new ByteWriter();
  /** The labels of a series that the store has more than once. */
  copied: readonly Label[] | undefined;
  /** The labels of a series that counts only once the stream has it. */
  unmatched: readonly Label[] | undefined;
  readonly #ongoing = new Map<Selection, Promise<Ongoing>>();

  constructor(options: SpanReaderOptions) {
    this.#options = options;
  }

  /** An unmatched series comes once for each partition in which it may arrive. */
  async read(selection: Selection, span: TimeRange): Promise<readonly PlacedSeries[]> {
    const all = await this.#seriesOf(selection, span);
    const placed: PlacedSeries[] = [];
    for (const { labels, entries } of all) {
      const known = this.#knownPlaceOf(selection, labels);
      const places = known
        ? [known]
        : this.#placesOfUnknown(selection, labels, await this.#ongoingOf(selection, span, all));
      for (const place of places) placed.push(this.#encode(labels, entries, place));
    }
    return placed;
  }

  async #seriesOf(selection: Selection, range: TimeRange): Promise<readonly ReadSeries[]> {
    if (selection.kind !== 'raw') return this.#computed(selection, range);
    const { places } = this.#options;
    const stored = await this.raw(selection, range);
    const all = selection.isSent ? stored.filter(({ labels }) => places.find(labels) !== undefined) : stored;
    return all.map((series) => ({ labels: series.labels, entries: this.#entriesOf(series) }));
  }

  /** The stream has no results, so only their cluster can be matched. */
  #knownPlaceOf({ kind }: Selection, labels: readonly Label[]): Place | undefined {
    const { places } = this.#options;
    if (kind === 'raw') return places.find(labels);
    const cluster = places.clusterOf(labels);
    return cluster === '' || places.has(cluster) ? HISTORY : undefined;
  }

  /** A series that has ended counts, as for a ruler on the store, unless its cluster goes on outside the stream. */
  #placesOfUnknown({ kind }: Selection, labels: readonly Label[], ongoing: Ongoing): readonly Place[] {
    const { places } = this.#options;
    const candidates = kind === 'raw' ? places.candidatesFor(labels) : [HISTORY];
    const cluster = places.clusterOf(labels);
    const isElsewhere = ongoing.clusters.has(cluster) && !places.has(cluster);
    if (!isElsewhere && !ongoing.series.has(labels)) return candidates.slice(0, 1);
    this.unmatched ??= labels;
    return candidates.map(({ partition }) => ({ partition, cluster: UNMATCHED }));
  }

  /** @param read the series in the span. The store is asked again only if that ends before the present. */
  #ongoingOf(selection: Selection, span: TimeRange, read: readonly ReadSeries[]): Promise<Ongoing> {
    const { places, nowMs } = this.#options;
    return entryOf(this.#ongoing, selection, async () => {
      const lately = { fromMs: nowMs - ONGOING_MS, toMs: nowMs };
      const all = span.toMs >= nowMs ? read : await this.#seriesOf(selection, lately);
      const sampled = all.map(({ labels, entries }) => ({ labels, times: entries.map(([timeMs]) => timeMs) }));
      return ongoingAmong(sampled, nowMs, (labels) => places.clusterOf(labels));
    });
  }

  /** Returns series with the labels that they have in the stream. */
  async raw({ text }: RawSelection, range: TimeRange): Promise<readonly StoreSeries[]> {
    const { store, places, replicaLabel, dropLabels } = this.#options;
    return this.#relabel(await store.samples(text, range), (stored) => {
      const labels = without(stored, dropLabels);
      const deduped = without(labels, [replicaLabel]);
      // Dedup leaves the replica label on a series that names no cluster.
      return deduped.length < labels.length && places.find(labels) !== undefined ? labels : deduped;
    });
  }

  /** Looks for a series that the store has recorded at a time with a label that its rule does not give. */
  async misfitAt(selection: ComputedSelection, toMs: number): Promise<Misfit | undefined> {
    const { store } = this.#options;
    const { text, query, steps } = selection;
    if (query === undefined) return undefined;
    const range = { fromMs: toMs - steps.intervalMs, toMs };
    const labelsOf = ({ labels }: StoreSeries): readonly Label[] => this.#asRecorded(selection, labels);
    const own = this.#ofTenant(await store.samples(text, range)).map(labelsOf);
    const evaluated = own.length === 0 ? [] : (await store.evaluate(query, steps, range)).map(labelsOf);
    const known = new Set(evaluated.flatMap((labels) => labels.map(({ name }) => name)));
    const stored = own.find((labels) => labels.some(({ name }) => !known.has(name)));
    const [computed] = evaluated;
    return stored && computed && { stored, computed };
  }

  /**
   * Returns the tenant's results without the label that names it. A store that does not keep tenants apart has the
   * results of all, and those without that label are the default tenant's.
   */
  #ofTenant(results: readonly StoreSeries[]): readonly StoreSeries[] {
    const tenantOf = ({ labels }: StoreSeries): string | undefined =>
      labels.find(({ name }) => name === TENANT_LABEL)?.value;
    const own = results.filter((series) => tenantOf(series) === this.#options.tenant);
    if (own.length === 0) return results.filter((series) => tenantOf(series) === undefined);
    return own.map((series) => ({ ...series, labels: without(series.labels, [TENANT_LABEL]) }));
  }

  #asRecorded({ kind, recordedAs }: ComputedSelection, stored: readonly Label[]): readonly Label[] {
    const kept = without(stored, [this.#options.replicaLabel, ...this.#options.dropLabels]);
    const labels = kind === 'subquery' ? hideName(kept) : kept;
    return recordElements([{ labels, value: 0 }], recordedAs)[0]?.labels ?? [];
  }

  /** Takes the store's own samples of a rule, and evaluates the rule at the steps that have none nearby. */
  async #computed(selection: ComputedSelection, span: TimeRange): Promise<readonly ReadSeries[]> {
    const { store } = this.#options;
    const { text, query, steps, usesRecorded } = selection;
    const { intervalMs } = steps;
    const asRecorded = (stored: readonly Label[]): readonly Label[] => this.#asRecorded(selection, stored);
    const around = { fromMs: span.fromMs - intervalMs, toMs: span.toMs + intervalMs };
    const own = usesRecorded ? this.#relabel(this.#ofTenant(await store.samples(text, around)), asRecorded) : [];
    const missing = stepsWithout(own, stepsIn(span, steps), intervalMs);
    // The step before shows which series end at the first one.
    const range = { fromMs: (missing[0] ?? 0) - intervalMs - 1, toMs: missing.at(-1) ?? 0 };
    const evaluated =
      missing.length === 0 || query === undefined
        ? []
        : this.#relabel(this.#ofTenant(await store.evaluate(query, steps, range)), asRecorded);
    const merged = new Map<string, { readonly labels: readonly Label[]; readonly entries: Entry[] }>();
    const add = ({ labels }: StoreSeries, entries: readonly Entry[]): void => {
      const inSpan = entries.filter(([timeMs]) => timeMs > span.fromMs && timeMs <= span.toMs);
      const key = labelsKey(labels);
      if (inSpan.length > 0) merged.set(key, { labels, entries: [...(merged.get(key)?.entries ?? []), ...inSpan] });
    };
    for (const series of own) add(series, this.#entriesOf(series));
    for (const series of evaluated) add(series, atSteps(this.#entriesOf(series), missing, intervalMs));
    return [...merged.values()].map(({ labels, entries }) => ({
      labels,
      entries: entries.toSorted(([a], [b]) => a - b),
    }));
  }

  /** Of series that end up with the same labels, the one with most samples counts. Mixing them would double sums. */
  #relabel(all: readonly StoreSeries[], labelsOf: (stored: readonly Label[]) => readonly Label[]): StoreSeries[] {
    const best = new Map<string, StoreSeries>();
    for (const series of all) {
      const labels = labelsOf(series.labels);
      const key = labelsKey(labels);
      const other = best.get(key);
      if (other !== undefined) this.copied ??= labels;
      if (other === undefined || timesOf(series).length > timesOf(other).length) best.set(key, { ...series, labels });
    }
    return [...best.values()];
  }

  #entriesOf({ times, values, histograms }: StoreSeries): readonly Entry[] {
    const floats = values.map((value, at): Entry => [
      times[at] ?? 0,
      this.#options.isNanStale && Number.isNaN(value) ? 'stale' : value,
    ]);
    return [...floats, ...histograms.map((histogram): Entry => [histogram.timeMs, histogram])];
  }

  #encode(labels: readonly Label[], entries: readonly Entry[], { partition, cluster, buckets }: Place): PlacedSeries {
    const floats = { length: 0, times: new Float64Array(entries.length), values: new Float64Array(entries.length) };
    const listed: ListedHistogram[] = [];
    const staleTimesMs: number[] = [];
    for (const [timeMs, value] of entries) {
      if (value === 'stale') staleTimesMs.push(timeMs);
      else if (typeof value === 'object') listed.push(value);
      else {
        floats.times[floats.length] = timeMs;
        floats.values[floats.length++] = value;
      }
    }
    const histograms = { length: listed.length, points: restoreHistograms(listed, buckets) };
    this.#writer.length = 0;
    writeChunk(this.#writer, { floats, histograms }, staleTimesMs);
    return {
      ...fingerprintOf(labels),
      partition,
      tenant: this.#options.tenant,
      samples: floats.length + listed.length,
      name: encodeName(nameToText({ cluster, labels })),
      data: Uint8Array.from(this.#writer.written),
    };
  }
}

function without(labels: readonly Label[], names: readonly string[]): readonly Label[] {
  return labels.filter(({ name }) => !names.includes(name));
}

/** Returns the steps that have no sample less than an interval away. Another evaluator has its own offset. */
function stepsWithout(all: readonly StoreSeries[], steps: readonly number[], intervalMs: number): readonly number[] {
  const [firstMs = 0] = steps;
  const covered = new Set<number>();
  for (const timeMs of all.flatMap(timesOf)) {
    const position = (timeMs - firstMs) / intervalMs;
    covered.add(Math.floor(position)).add(Math.ceil(position));
  }
  return steps.filter((_, position) => !covered.has(position));
}

/** Returns a series' results at some steps, with a stale marker where it had one at the step before. */
function atSteps(entries: readonly Entry[], steps: readonly number[], intervalMs: number): readonly Entry[] {
  const values = new Map(entries);
  return steps.flatMap((timeMs): readonly Entry[] => {
    const value = values.get(timeMs) ?? (values.has(timeMs - intervalMs) ? 'stale' : undefined);
    return value === undefined ? [] : [[timeMs, value]];
  });
}
