import type { LogRecord, RecordReader } from '@tandem/log';
import { fingerprintOf, type Label, SeriesTable } from '@tandem/prometheus/series';
import { decodeDedupedHeaders, isBody } from '@tandem/records';
import { inflate, readSamples, type SampleReader } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

/** What is counted. Without a tenant or a cluster, all of them are. */
export interface Scope {
  readonly tenant?: string | undefined;
  readonly cluster?: string | undefined;
}

export interface CensusSource extends Scope {
  readonly log: RecordReader;
  /** The topic `deduped`, and those of its partitions that can hold the scope. */
  readonly topic: string;
  readonly partitions: readonly number[];
  /** The number of series, label values and labels of metrics at which counting stops. */
  readonly maxEntries?: number;
}

/** This takes about 250 MB. */
const MAX_ENTRIES = 4_000_000;
/** Dedup has read every body within its own limit. */
const MAX_BODY_BYTES = 2 ** 30;

/** Counts the series that dedup emitted in a span of time. Nothing is kept of a series but its hash. */
export class Census {
  readonly metrics = new Map<string, { series: number; readonly labels: Set<string> }>();
  /** The number of values of each label. */
  readonly labels = new Map<string, number>();
  /** The number of series by `tenant/cluster`. */
  readonly clusters = new Map<string, number>();
  /** The labels that have the scope's cluster as their value in every series. */
  clusterLabels: readonly string[] | undefined;
  series = 0;
  unreadable = 0;
  isCutShort = false;
  /** Whether retention has removed a part of the span. */
  isGone = false;
  readonly #source: CensusSource;
  readonly #seen = new SeriesTable();
  #metricLabels = 0;

  constructor(source: CensusSource) {
    this.#source = source;
  }

  /** Reads the records between two log times, Unix ms. */
  async read(fromMs: number, toMs: number): Promise<this> {
    const { log, topic, partitions } = this.#source;
    for (const partition of partitions) {
      const { start } = await log.bounds(topic, partition);
      const from = await log.offsetAt(topic, partition, Math.max(0, fromMs));
      const until = await log.offsetAt(topic, partition, Math.max(0, toMs + 1));
      this.isGone ||= start > 0 && from <= start;
      for await (const { records } of log.read({ topic, partition, from, until })) {
        for (const record of records) {
          if (this.isCutShort) return this;
          // The console counts in the process that takes the writes.
          await inTurn(() => this.#count(record));
        }
      }
    }
    return this;
  }

  #count({ headers, value }: LogRecord): void {
    const decoded = isBody(headers) && value !== null ? decodeDedupedHeaders(headers) : undefined;
    if (decoded?.ok === false) this.unreadable++;
    if (decoded?.ok !== true || value === null) return;
    const { tenant, pair, protocol } = decoded.headers;
    const scope = this.#source;
    if ((scope.tenant ?? tenant) !== tenant || (scope.cluster ?? pair?.cluster) !== pair?.cluster) return;
    const reader = this.#readerOf(`${tenant}/${pair?.cluster ?? ''}`);
    const read = inflate(value, MAX_BODY_BYTES, (data) => readSamples(protocol === '1.0' ? 'v1' : 'v2', data, reader));
    if (!read.ok || !read.value.ok) this.unreadable++;
  }

  #readerOf(cluster: string): SampleReader {
    // Two tenants may have series with the same labels.
    const salt = fingerprintOf([{ name: '', value: cluster }]);
    const skip = (): void => undefined;
    const series = (high: number, low: number, labels: () => readonly Label[]): number => {
      if (this.#isNew(high ^ salt.high, low ^ salt.low)) this.#add(cluster, labels());
      return -1;
    };
    return { series, sample: skip, stale: skip, histogram: skip };
  }

  #add(cluster: string, labels: readonly Label[]): void {
    this.series++;
    const naming = labels.flatMap(({ name, value }) => (value === this.#source.cluster ? name : []));
    this.clusterLabels = this.clusterLabels?.filter((name) => naming.includes(name)) ?? naming;
    this.clusters.set(cluster, (this.clusters.get(cluster) ?? 0) + 1);
    const metricName = labels.find(({ name }) => name === '__name__')?.value ?? '';
    const metric = this.metrics.getOrInsertComputed(metricName, () => ({ series: 0, labels: new Set() }));
    metric.series++;
    for (const label of labels) {
      if (!metric.labels.has(label.name)) this.#metricLabels++;
      metric.labels.add(label.name);
      const { high, low } = fingerprintOf([label]);
      if (this.#isNew(high, low)) this.labels.set(label.name, (this.labels.get(label.name) ?? 0) + 1);
    }
  }

  #isNew(high: number, low: number): boolean {
    const { size } = this.#seen;
    this.#seen.rowOf(high, low);
    this.isCutShort = size + this.#metricLabels >= (this.#source.maxEntries ?? MAX_ENTRIES);
    return this.#seen.size > size;
  }
}
