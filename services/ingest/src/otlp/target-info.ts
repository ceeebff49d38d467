import { POD_LABEL } from '@tandem/prometheus/series';
import { METRIC_TYPE, type NamedPair, type TenantLabels } from '@tandem/remote-write';

import { type PairLabels, pairLabelsOf, RANK, resolve } from './labels.ts';
import { Family } from './points.ts';
import { type Label, label, type SeriesWriter } from './series-writer.ts';
import { mapKeyOf, type Texts } from './texts.ts';

/** Half of PromQL's lookback, so that every point of a resource finds a `target_info`. */
const STEP_MS = 150_000;

/**
 * One point with a wrong clock must not add millions of samples. If a resource's points cover more than this, only the
 * steps that have a point get one.
 */
const MAX_FILLED_MS = 3_600_000;

/** The times of the points of one resource and one sender. */
interface Span {
  /** Tells senders apart by all the labels that name their cluster. */
  readonly cluster: string;
  readonly clusterLabels: readonly Label[];
  /** Tells senders apart by all their replica labels. */
  readonly replica: string;
  readonly replicaLabels: readonly Label[];
  readonly timesMs: number[];
}

/**
 * Makes the `target_info` of a request's resources. It gets the cluster and replica of their points, or both copies of
 * a pair that names itself only there would be kept.
 */
export class TargetInfo {
  readonly #out: SeriesWriter;
  readonly #usual: PairLabels;
  /** The labels of a point that has `prometheus_replica`. */
  readonly #withPod: PairLabels;
  readonly #named: NamedPair;
  readonly #onTimeUntilMs: number;
  /** By their labels, because a batch may have a resource several times. */
  readonly #series = new Map<string, { readonly labels: readonly Label[]; readonly timesMs: Set<number> }>();
  /** Those of the current resource, by cluster and replica. */
  readonly #spans = new Map<string, Map<string, Span>>();
  #span: Span | undefined;
  #samples = 0;
  #bytes = 0;

  /**
   * @param named the names in the URL
   * @param onTimeUntilMs later points are future samples, Unix ms
   */
  constructor(out: SeriesWriter, ha: TenantLabels, named: NamedPair, onTimeUntilMs: number) {
    this.#onTimeUntilMs = onTimeUntilMs;
    this.#named = named;
    this.#out = out;
    this.#usual = pairLabelsOf(ha, false);
    this.#withPod = pairLabelsOf(ha, true);
  }

  addPoint(labels: readonly Label[], timeMs: number): void {
    const { clusters, replicas } = labels.some(({ name }) => name === POD_LABEL) ? this.#withPod : this.#usual;
    let cluster = '';
    let replica = '';
    for (const { name, value } of labels) {
      if (name === replicas[0]) replica += value;
      else if (replicas.includes(name)) replica += `\0${name}\0${value}\0`;
      else if (name === clusters[0]) cluster += value;
      else if (clusters.includes(name)) cluster += `\0${name}\0${value}\0`;
    }
    // Without a replica, or beside a cluster in the URL, `cluster` is a label like any other.
    if ((replica === '' && this.#named.replica === undefined) || this.#named.cluster !== undefined) cluster = '';
    let span = this.#span;
    if (span?.cluster !== cluster || span.replica !== replica) {
      const ofCluster = this.#spans.get(mapKeyOf(cluster)) ?? new Map<string, Span>();
      const key = mapKeyOf(replica);
      if (!ofCluster.has(key)) this.#out.expect(this.#samples, (this.#bytes += replica.length));
      const replicaLabels = labels.filter(({ name }) => replicas.includes(name));
      const clusterLabels = cluster === '' ? [] : labels.filter(({ name }) => clusters.includes(name));
      span = this.#span = ofCluster.get(key) ?? { cluster, clusterLabels, replica, replicaLabels, timesMs: [] };
      this.#spans.set(mapKeyOf(cluster), ofCluster.set(key, span));
    }
    if (span.timesMs.at(-1) !== timeMs) span.timesMs.push(timeMs);
  }

  /** @param own the labels of the resource whose points were just added, if it has a `target_info` */
  endResource(own: readonly Label[] | undefined): void {
    if (own !== undefined)
      for (const ofCluster of this.#spans.values()) for (const span of ofCluster.values()) this.#add(own, span);
    this.#spans.clear();
    this.#span = undefined;
  }

  write(texts: Texts): void {
    if (this.#series.size === 0) return;
    const family = new Family(this.#out, texts, 'target_info');
    this.#out.describe(METRIC_TYPE.gauge, 'Target metadata', '');
    for (const { labels, timesMs } of this.#series.values()) {
      const named = family.named(labels);
      for (const timeMs of [...timesMs].sort((a, b) => a - b)) {
        this.#out.sample(named, 1, { timeMs, startMs: 0, isStale: false });
      }
    }
  }

  #add(own: readonly Label[], { clusterLabels, replicaLabels, timesMs: pointsMs }: Span): void {
    // A resource that names its cluster keeps it, as in Prometheus, whatever `cluster` means on its points.
    const pair = [
      ...clusterLabels.map(({ name, value }) => label(name, value, RANK.promoted)),
      ...replicaLabels.map(({ name, value }) => label(name, value, RANK.fixed)),
    ];
    const labels = resolve([...own, ...pair.filter(({ value }) => value !== '')]);
    const text = JSON.stringify(labels.map(({ name, value }) => [name, value]));
    const key = mapKeyOf(text);
    const series = this.#series.getOrInsertComputed(key, () => ({ labels, timesMs: new Set<number>() }));
    const { timesMs } = series;
    const before = timesMs.size;
    // The steps towards a future point would make the next samples of `target_info` late.
    const byTime = Map.groupBy(pointsMs, (timeMs) => timeMs > this.#onTimeUntilMs);
    for (const timeMs of byTime.values().flatMap(stepsOf)) timesMs.add(timeMs);
    this.#out.expect((this.#samples += timesMs.size - before), (this.#bytes += text.length));
  }
}

/** Returns the earliest time, the steps after it and the latest time. */
function stepsOf(pointsMs: readonly number[]): readonly number[] {
  const fromMs = pointsMs.reduce((a, b) => Math.min(a, b));
  const toMs = pointsMs.reduce((a, b) => Math.max(a, b));
  const steps =
    toMs - fromMs > MAX_FILLED_MS
      ? pointsMs.map((timeMs) => Math.floor((timeMs - fromMs) / STEP_MS))
      : Array.from({ length: Math.ceil((toMs - fromMs) / STEP_MS) }, (_, step) => step);
  return [...steps.map((step) => fromMs + step * STEP_MS), toMs];
}
