import { LATE_MS } from '@tandem/aggregates/forms';
import { Inventory, type Seen } from '@tandem/aggregates/savings';
import { hasRecords, type LogRecord, type RecordReader } from '@tandem/log';
import { fromMessage, type HistogramMessage } from '@tandem/prometheus/histogram';
import { type Label, pairOfSeries } from '@tandem/prometheus/series';
import { FingerprintMap, labelValue, sortedLabels, type Value } from '@tandem/promql';
import { HEADER, isAggregates, isBody } from '@tandem/records';
import { type Family, inflate, type SampleReader, strip, toV1 } from '@tandem/remote-write';
import { readBody } from '@tandem/rollup/offline';
import { clusterLabelOf, type ClusterLabels } from '@tandem/rules/groups';

export interface InventoryRequest {
  readonly topics: { readonly deduped: string; readonly aggregates: string };
  readonly tenant?: string | undefined;
  readonly cluster?: string | undefined;
  readonly clusters: ClusterLabels;
  /** Times of the log, Unix ms. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly maxDecodedBytes: number;
}

/** Reads the series of a span of time from the log. */
export class InventoryReader {
  unreadable = 0;
  isCutShort = false;
  readonly #log: RecordReader;
  readonly #request: InventoryRequest;
  readonly #hasReadEnough: () => boolean;

  constructor(log: RecordReader, request: InventoryRequest, hasReadEnough: () => boolean) {
    this.#log = log;
    this.#request = request;
    this.#hasReadEnough = hasReadEnough;
  }

  raw(): Promise<Inventory> {
    const { topics, cluster } = this.#request;
    return this.#read(
      topics.deduped,
      // The series of senders that are no pair have their cluster only as a label.
      (headers) => isBody(headers) && [cluster, undefined].includes(cluster && headers[HEADER.cluster]),
    );
  }

  async aggregatesOf(target: string): Promise<Inventory> {
    const topic = this.#request.topics.aggregates;
    if (!(await hasRecords(this.#log, topic))) return new Inventory(0);
    return this.#read(topic, (headers) => isAggregates(headers) && headers[HEADER.target] === target);
  }

  async #read(topic: string, isWanted: (headers: LogRecord['headers']) => boolean): Promise<Inventory> {
    const { tenant, cluster, clusters, fromMs, toMs, maxDecodedBytes } = this.#request;
    const inventory = new Inventory(toMs - fromMs);
    const readers = new Map<string, TenantReader>();
    const described = new Set<string>();
    const readerOf = (own: string): TenantReader => {
      const clusterLabel = clusterLabelOf(clusters, own);
      const isInCluster = (labels: readonly Label[]): boolean =>
        cluster === undefined ||
        labelValue(labels, clusterLabel) === cluster ||
        pairOfSeries(labels, clusterLabel) === cluster;
      return readers.getOrInsertComputed(own, () => new TenantReader(inventory, own, isInCluster));
    };
    for (let partition = (await this.#log.partitions(topic)) - 1; partition >= 0; partition--) {
      const from = await this.#log.offsetAt(topic, partition, Math.max(0, fromMs));
      const until = await this.#log.offsetAt(topic, partition, toMs + 1);
      for await (const { records } of this.#log.read({ topic, partition, from, until })) {
        if ((this.isCutShort ||= this.#hasReadEnough())) return inventory;
        for (const record of records) {
          const own = record.headers[HEADER.tenant] ?? '';
          if (!isWanted(record.headers) || (tenant ?? own) !== own) continue;
          const problem = readBody(record, maxDecodedBytes, ({ pair }, span) =>
            readerOf(own).at(`${partition} ${pair?.cluster ?? ''}`, span.maxTimestampMs, record.timestampMs),
          );
          if (problem !== undefined) this.unreadable++;
          else inventory.types.declare(familiesIn(record, described, maxDecodedBytes));
        }
      }
    }
    return inventory;
  }
}

const UNWANTED = -1;

/** Enters the samples of one tenant into an inventory. */
class TenantReader implements SampleReader {
  readonly #inventory: Inventory;
  readonly #tenant: string;
  readonly #isWanted: (labels: readonly Label[]) => boolean;
  readonly #ids = new FingerprintMap();
  readonly #all: Seen[] = [];
  readonly #newestMs = new Map<string, number>();
  /** The time of the cluster's newest sample, unless the whole cluster is behind. */
  #presentMs = -Infinity;
  #series: { readonly high: number; readonly low: number; readonly labels: readonly Label[] } | undefined;

  constructor(inventory: Inventory, tenant: string, isWanted: (labels: readonly Label[]) => boolean) {
    this.#isWanted = isWanted;
    this.#inventory = inventory;
    this.#tenant = tenant;
  }

  /** Turns to a record. Partitions are read one after the other, so a sender is a cluster in one of them. */
  at(sender: string, ownNewestMs: number, appendedMs: number): this {
    const newestMs = Math.max(this.#newestMs.get(sender) ?? 0, Math.min(ownNewestMs, appendedMs));
    this.#newestMs.set(sender, newestMs);
    this.#presentMs = appendedMs - newestMs > LATE_MS ? -Infinity : newestMs;
    return this;
  }

  series(high: number, low: number, readLabels: () => readonly Label[]): number {
    const id = this.#ids.get(high, low);
    const labels = id === undefined ? sortedLabels(readLabels()) : [];
    if (id === undefined && !this.#isWanted(labels)) this.#ids.set(high, low, UNWANTED);
    this.#series = { high, low, labels };
    return id === UNWANTED ? UNWANTED : 0;
  }

  /** A series that only ends in the span does not count. */
  sample(_series: number, timeMs: number, value: Value): void {
    if (this.#series === undefined) return;
    const { high, low, labels } = this.#series;
    if (this.#ids.get(high, low) === undefined)
      this.#ids.set(high, low, this.#all.push(this.#inventory.add(this.#tenant, labels)) - 1);
    const seen = this.#seen();
    if (seen !== undefined) this.#inventory.note(seen, timeMs, value, this.#presentMs - timeMs);
  }

  histogram(series: number, timeMs: number, message: HistogramMessage): void {
    const read = fromMessage(message);
    if (read.ok) this.sample(series, timeMs, read.value);
  }

  stale(): void {
    const seen = this.#seen();
    if (seen !== undefined) seen.value = undefined;
  }

  families(families: readonly Family[]): void {
    this.#inventory.types.declare(families);
  }

  #seen(): Seen | undefined {
    return this.#series && this.#all[this.#ids.get(this.#series.high, this.#series.low) ?? -1];
  }
}

/** Version 1.0 has metadata in requests of its own, and 2.0 with every series. */
function familiesIn({ headers, value }: LogRecord, described: Set<string>, maxBytes: number): readonly Family[] {
  const isV1 = headers[HEADER.protocol]?.startsWith('1.0') === true;
  if (value === null || (isV1 && Number(headers[HEADER.samples]) > 0)) return [];
  const isNew = (family: string): boolean => described.size < described.add(family).size;
  const read = inflate(value, maxBytes, (data) =>
    isV1 ? strip('v1', data, { exemplars: false, histograms: false, families: true }) : toV1(data, isNew),
  );
  return read.ok && read.value.ok ? read.value.families : [];
}
