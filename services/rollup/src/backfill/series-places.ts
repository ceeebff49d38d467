import { readToBarrier, type RecordReader } from '@tandem/log';
import { fromMessage } from '@tandem/prometheus/histogram';
import { agentOfSeries, clusterOfSeries, fingerprintOf, type Label, pairOfSeries } from '@tandem/prometheus/series';
import { FingerprintMap, labelValue, matchesAll, sortedLabels } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { HEADER, isWatermark } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';
import { decodeName, isUnmatched, type PartSeries, UNSEALED_MS } from '@tandem/rules/parts';
import { entryOf } from '@tandem/runtime/maps';

import { partitionOfSeries, type SeriesLayout } from '../long-windows/series-owner.ts';
import { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
import type { RollupSettings } from '../settings.ts';
import type { BucketLayout } from './histograms.ts';
import type { RawSelection } from './selections.ts';
import { SERIES_PER_EXAMPLE } from './shares.ts';

const SKIPPED = -1;

/** Where a series is in `deduped`. */
export interface Place {
  readonly partition: number;
  /** It is empty unless an HA cluster sends the series. */
  readonly cluster: string;
  buckets?: BucketLayout;
}

export interface SeriesPlacesOptions {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt'>;
  readonly settings: Pick<RollupSettings, 'topics' | 'maxDecodedBytes'>;
  readonly layout: SeriesLayout;
  readonly tenant: string;
  readonly clusterLabel: string;
  readonly selections: readonly RawSelection[];
  /** The number of partitions of `deduped`, and how many of them get series that belong to no HA cluster. */
  readonly partitions: number;
  readonly unpairedPartitions: number;
  readonly signal: AbortSignal;
}

/** Knows the partitions of a tenant's selected series. A series that is in two partitions would count twice. */
export class SeriesPlaces {
  readonly #options: SeriesPlacesOptions;
  /** An index into `#places`, or {@link SKIPPED} for a series that is not selected. */
  readonly #ids = new FingerprintMap();
  readonly #places: Place[] = [];
  /**
   * By the cluster that the labels of series name, the HA clusters that send those. The two differ for an Operator's
   * pair, and if a URL names the sender. All other senders have the empty name.
   */
  readonly #senders = new Map<string, Set<string>>();
  /** The selections by the metric that they name, or else under the empty string. */
  readonly #byMetric: ReadonlyMap<string, readonly RawSelection[]>;
  /** The labels of a selected series that the stream has now. */
  liveExample: readonly Label[] | undefined;
  /** The selections of which the stream has series now, with the labels of some of those. */
  readonly live = new Map<RawSelection, (readonly Label[])[]>();

  constructor(options: SeriesPlacesOptions) {
    this.#options = options;
    this.#byMetric = Map.groupBy(
      options.selections,
      ({ matchers }) => matchers.find(({ name, type }) => name === METRIC_NAME && type === '=')?.value ?? '',
    );
  }

  /** Learns the series that are too recent to be in parts. The first place that is learned for a series counts. */
  async learnFromStream(nowMs: number): Promise<void> {
    const { log, settings, partitions, signal } = this.#options;
    const topic = settings.topics.deduped;
    for (let partition = 0; partition < partitions; partition++) {
      const from = await log.offsetAt(topic, partition, nowMs - UNSEALED_MS - CLOCK_SKEW_MS);
      await readToBarrier(log, { topic, partition, signal }, from, (record) => {
        if (isWatermark(record.headers) || record.headers[HEADER.tenant] !== this.#options.tenant) return;
        // Rollup cannot read a damaged record either, so its series have no place.
        readBody(record, settings.maxDecodedBytes, ({ tenant, pair }) =>
          this.#readerOf(tenant, { partition, cluster: pair?.cluster ?? '' }),
        );
      });
      signal.throwIfAborted();
    }
  }

  learnFromPart(partition: number, { tenant, high, low, name }: PartSeries): void {
    if (tenant !== this.#options.tenant || this.#ids.get(high, low) !== undefined) return;
    if (isUnmatched({ name })) return;
    const { cluster, labels } = decodeName(name);
    this.#noteSender(labels, cluster);
    this.#ids.set(high, low, this.#places.push({ partition, cluster }) - 1);
  }

  find(labels: readonly Label[]): Place | undefined {
    const { high, low } = fingerprintOf(labels);
    return this.#places[this.#ids.get(high, low) ?? SKIPPED];
  }

  /** Returns the cluster that a series' labels name. */
  clusterOf(labels: readonly Label[]): string {
    return clusterOfSeries(labels, this.#options.clusterLabel);
  }

  /** Whether the stream has any series whose labels name a cluster. */
  has(cluster: string): boolean {
    return this.#senders.has(cluster);
  }

  /** Returns where ingest would put a series that Tandem has not seen, for each sender that may have it. */
  candidatesFor(labels: readonly Label[]): readonly Place[] {
    const senders = this.#senders.get(this.clusterOf(labels)) ?? new Set(['']);
    const pair = pairOfSeries(labels, this.#options.clusterLabel);
    const likely = pair !== '' && senders.has(pair) ? [pair] : [...senders];
    const places = likely.map((sender) => this.#placeIn(sender, labels));
    return [...new Map(places.map((place) => [place.partition, place])).values()];
  }

  #placeIn(sender: string, labels: readonly Label[]): Place {
    const { tenant, clusterLabel, layout, partitions, unpairedPartitions } = this.#options;
    const cluster = sender || agentOfSeries(labels, clusterLabel);
    if (cluster === '') return { cluster, partition: (fingerprintOf(labels).low >>> 0) % unpairedPartitions };
    return { cluster, partition: partitionOfSeries({ tenant, cluster, labels }, layout.spread, partitions) };
  }

  #noteSender(labels: readonly Label[], sender: string): void {
    entryOf(this.#senders, this.clusterOf(labels), () => new Set()).add(sender);
  }

  #readerOf(tenant: string, place: Place): SampleReader {
    const ignore = (): void => undefined;
    return {
      series: (high, low, labels) => {
        if (tenant !== this.#options.tenant || this.#ids.get(high, low) !== undefined) return SKIPPED;
        const id = this.#add(sortedLabels(labels()), place, high % SERIES_PER_EXAMPLE === 0);
        this.#ids.set(high, low, id);
        return id;
      },
      sample: ignore,
      stale: ignore,
      histogram: (id, _timeMs, message) => {
        const known = this.#places[id];
        const histogram = fromMessage(message);
        if (known === undefined || !histogram.ok) return;
        const { schema, zeroThreshold, customBounds } = histogram.value;
        known.buckets = { schema, zeroThreshold, customBounds };
      },
    };
  }

  #add(labels: readonly Label[], place: Place, isExample: boolean): number {
    this.#noteSender(labels, place.cluster);
    const candidates = ['', labelValue(labels, METRIC_NAME)].flatMap((metric) => this.#byMetric.get(metric) ?? []);
    const selecting = candidates.filter(({ matchers }) => matchesAll(matchers, labels));
    if (selecting.length === 0) return SKIPPED;
    for (const selection of selecting) {
      const examples = entryOf(this.live, selection, () => []);
      if (isExample) examples.push(labels);
    }
    if (selecting.some(({ isSent }) => !isSent)) this.liveExample ??= labels;
    return this.#places.push({ ...place }) - 1;
  }
}
