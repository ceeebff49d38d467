import { fingerprintOf, type Label } from '@tandem/prometheus/series';
import { filterLabels, FingerprintMap, labelValue, seriesKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { KnownTypes } from '../forms/known-types.ts';
import { LOOKBACK_MS } from '../forms/schedule.ts';
import { metricNameOf, type Scope, type Version } from '../forms/version.ts';
import { Cluster } from './cluster.ts';
import { Job } from './job.ts';
import { Metric } from './metric.ts';
import { Output } from './output.ts';
import { Series } from './series.ts';
import { bytesOfContents, bytesOfEmptyOutput, bytesOfMember, METRIC_BYTES } from './sizes.ts';

export interface Unplaced {
  readonly high: number;
  readonly low: number;
  readonly labels: readonly Label[];
}

/** A raw series, with where a version of the entries has put it. */
export interface Placed {
  readonly series: Series;
  readonly output: Output;
  readonly metric: Metric;
}

/**
 * Which series of a metric are worth their memory: `all` that may come back, the `recent` ones, or of those only the
 * ones that an aggregate has `taken`.
 */
export type Keeping = 'all' | 'recent' | 'taken';

const NONE = -1;
/** A counter can resume after a gap this long, which is about as long as Prometheus has a series in memory. */
const GAP_MS = 2 * 3_600_000;
/** A cluster that has been silent for this long has no backlog that a store would take. */
const GONE_MS = 24 * 3_600_000;
/** The series that no entry takes are looked at again after this time, so that those which have ended are forgotten. */
const PASSED_MS = 3_600_000;
/** No more of them are remembered than this, in 20 bytes each. */
const MAX_PASSED = 4_000_000;

/** The series of one tenant that the entries match, and their aggregates. */
export class Tenant {
  readonly name: string;
  readonly clusters = new Map<string, Cluster>();
  readonly metrics = new Map<string, Metric>();
  readonly types = new KnownTypes();
  #ids = new FingerprintMap();
  #placed: Placed[] = [];
  #passed = { versionMs: NaN, sinceMs: 0, ids: new FingerprintMap(), matched: new FingerprintMap() };

  constructor(name: string) {
    this.name = name;
  }

  find(high: number, low: number): Placed | undefined {
    const id = this.#ids.get(high, low) ?? NONE;
    return id === NONE ? undefined : this.#placed[id];
  }

  /** Whether a version is known to take no series with this fingerprint. */
  isPassed(high: number, low: number, { fromMs }: Version): boolean {
    return this.#passed.versionMs === fromMs && this.#passed.ids.get(high, low) !== undefined;
  }

  /** Whether a raw series has the labels of one of a metric's aggregates. */
  hasTwin({ outputs }: Metric): boolean {
    const { matched } = this.#passed;
    const isMatched = ({ labels }: Output): boolean => {
      const { high, low } = fingerprintOf(labels);
      return matched.get(high | 0, low | 0) !== undefined;
    };
    return matched.size > 0 && [...outputs.values()].some(isMatched);
  }

  /** Saves matching a series again, until {@link lookAgain}. */
  passOver(high: number, low: number, { fromMs }: Version): void {
    if (this.#passed.versionMs !== fromMs) this.#passAnew(fromMs, this.#passed.sinceMs);
    if (this.#passed.ids.size < MAX_PASSED) this.#passed.ids.set(high, low, 0);
  }

  lookAgain(): void {
    this.#passed.ids = new FingerprintMap();
  }

  /** Finds the place of a series under a version. If that is another aggregate than before, the series is a new object. */
  place({ high, low, labels }: Unplaced, scope: Scope | undefined, version: Version): Placed | undefined {
    const before = this.find(high, low);
    if (scope === undefined) {
      if (before !== undefined) this.#ids.set(high, low, NONE);
      this.#pass(high, low, labels, version);
      return undefined;
    }
    const metric = this.#metricUnder(scope, version);
    const output = this.outputOf(metric, filterLabels(labels, { mode: 'without', labels: scope.entry.without }));
    output.operator = scope.entry.gauges;
    output.droppedLabel ||= scope.entry.without.find((name) => labels.some((label) => label.name === name)) ?? '';
    const series = before?.output === output ? before.series : (before?.series.successor() ?? new Series(high, low));
    if (series !== before?.series) metric.bytes += bytesOfMember(output.members.push(series) - 1);
    series.versionMs = version.fromMs;
    return this.add({ series, output, metric });
  }

  add(placed: Placed): Placed {
    this.#ids.set(placed.series.high, placed.series.low, this.#placed.push(placed) - 1);
    return placed;
  }

  /** Returns the aggregate that a series would be in, if it exists. */
  findOutput({ key, entry }: Scope, labels: readonly Label[]): Output | undefined {
    const kept = filterLabels(labels, { mode: 'without', labels: entry.without });
    return this.metrics.get(key)?.outputs.get(seriesKey(kept));
  }

  clusterOf(name: string): Cluster {
    return entryOf(this.clusters, name, () => new Cluster(this.name, name));
  }

  metricOf(key: string): Metric {
    return entryOf(this.metrics, key, () => {
      const [, clusterName, jobName, name] = metricNameOf(key);
      this.types.noteName(name);
      const cluster = this.clusterOf(clusterName);
      const job = entryOf(cluster.jobs, jobName, () => new Job());
      return new Metric(key, name, cluster, job);
    });
  }

  outputOf(metric: Metric, labels: readonly Label[]): Output {
    const key = seriesKey(labels);
    return entryOf(metric.outputs, key, () => {
      metric.bytes += bytesOfEmptyOutput(key);
      return new Output(labels, metric.nextClose);
    });
  }

  /** Drops the series that will not come back, and the aggregates, metrics and clusters that this leaves empty. */
  forget(nowMs: number, keepingOf: (metric: Metric) => Keeping): void {
    const gone = new Set<Series>();
    for (const metric of this.metrics.values()) {
      const keeping = keepingOf(metric);
      const keptFromMs = Math.max(
        metric.cluster.newestMs - (keeping === 'all' ? GAP_MS : LOOKBACK_MS),
        nowMs - GONE_MS,
      );
      const isKept = ({ state }: Series): boolean => (keeping === 'taken' ? state === 'taken' : state !== 'moved');
      metric.bytes = METRIC_BYTES;
      for (const [key, output] of metric.outputs) {
        output.members = output.members.filter((series) => {
          const isInUse = isKept(series) && series.timeMs >= keptFromMs;
          const stays = isInUse || output.slots.some(({ values }) => values?.has(series) === true);
          if (!stays) gone.add(series);
          return stays;
        });
        if (output.members.length + output.slots.length === 0 && output.timeMs < nowMs) metric.outputs.delete(key);
        else metric.bytes += bytesOfEmptyOutput(key) + bytesOfContents(output);
      }
      if (metric.outputs.size === 0) this.metrics.delete(metric.key);
    }
    this.#forgetJobs();
    this.#keepPlaced((placed) => !gone.has(placed.series));
    if (nowMs - this.#passed.sinceMs > PASSED_MS) this.#passAnew(NaN, nowMs);
  }

  #forgetJobs(): void {
    const used = new Set(Array.from(this.metrics.values(), ({ job }) => job));
    for (const cluster of this.clusters.values()) {
      for (const [name, job] of cluster.jobs) {
        if (used.has(job)) job.forget(cluster.newestMs);
        else cluster.jobs.delete(name);
      }
      if (cluster.jobs.size === 0) this.clusters.delete(cluster.name);
    }
  }

  #keepPlaced(isKept: (placed: Placed) => boolean): void {
    const isCurrent = (placed: Placed): boolean => this.find(placed.series.high, placed.series.low) === placed;
    const kept = this.#placed.filter((placed) => isKept(placed) && isCurrent(placed));
    if (kept.length === this.#placed.length) return;
    this.#ids = new FingerprintMap(kept.length);
    this.#placed = [];
    for (const placed of kept) this.add(placed);
  }

  #metricUnder({ key, entry }: Scope, { fromMs }: Version): Metric {
    const metric = this.metricOf(key);
    metric.entryType = entry.type ?? (metric.versionMs === fromMs ? metric.entryType : undefined);
    metric.versionMs = fromMs;
    return metric;
  }

  #pass(high: number, low: number, labels: readonly Label[], version: Version): void {
    this.passOver(high, low, version);
    this.types.noteName(labelValue(labels, METRIC_NAME));
    if (this.#passed.matched.size >= MAX_PASSED || !version.matches(labels)) return;
    const twin = fingerprintOf(labels);
    this.#passed.matched.set(twin.high | 0, twin.low | 0, 0);
  }

  #passAnew(versionMs: number, sinceMs: number): void {
    this.#passed = { versionMs, sinceMs, ids: new FingerprintMap(), matched: new FingerprintMap() };
  }
}
