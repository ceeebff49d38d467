import { Int32List, type Label, sharedLabel } from '@tandem/prometheus/series';
import { filterLabels, labelValue, matchesAll, seriesKey, type Value, WITHOUT_METADATA } from '@tandem/promql';
import {
  Aggregator,
  ALL_VALUES,
  type GroupPartial,
  type PartialBuilder,
  type PartialState,
  ValueLists,
} from '@tandem/promql/aggregate';
import { clearWindow, type Samples, type SampleSource, type SeriesWindow } from '@tandem/promql/window';
import { entryOf } from '@tandem/runtime/maps';

import type { PastWindow } from '../parts/past-window.ts';
import { keyOfWindow } from '../parts/spans.ts';
import { CLUSTER } from '../plan/per-cluster.ts';
import type { Leaf } from '../plan/program.ts';
import { overLimitPartial } from '../plan/tenant-leaves.ts';

/** Returns the time (Unix ms) at which a cluster's series are evaluated, or `undefined` to leave them out. */
export type ClusterTimes = (cluster: string) => number | undefined;

/** Where samples are read from. */
interface Storage {
  readonly store: SampleSource;
  /** A buffer to read into. */
  readonly window: SeriesWindow;
  /** The samples of a long window up to `sealedMs`. */
  readonly past: PastWindow | undefined;
  readonly sealedMs: number;
}

/** The series of one cluster, and their groups. */
class Members {
  /** Parallel lists of series ids and their group indexes. */
  readonly series = new Int32List();
  readonly groupOf = new Int32List();
  readonly groups: (readonly Label[])[] = [];
  readonly #groupByKey: Map<string, number> | undefined;

  constructor({ aggregation }: Leaf) {
    this.#groupByKey = aggregation && new Map();
  }

  add(series: number, labels: readonly Label[]): void {
    const key = this.#groupByKey === undefined ? '' : seriesKey(labels);
    // Unlike a list that has grown, the mapped one has no spare room.
    const group = this.#groupByKey?.get(key) ?? this.groups.push(labels.map(sharedLabel)) - 1;
    this.#groupByKey?.set(key, group);
    this.series.push(series);
    this.groupOf.push(group);
  }

  labelsAt(index: number): readonly Label[] {
    return this.groups[this.groupOf.at(index)] ?? [];
  }
}

/** The series that a leaf selects in one source partition. */
export class LeafState {
  readonly leaf: Leaf;
  /** Identifies the leaf's window, if that is long. */
  readonly longWindowKey: string | undefined;
  readonly #aggregator: PartialBuilder;
  readonly #byCluster = new Map<string, Members>();
  readonly #tenant: string;
  /** The number of its open series. */
  #size = 0;
  /** The clusters with a series for which it had no room. Their results are incomplete from then on. */
  readonly #overLimit = new Set<string>();

  constructor(leaf: Leaf, tenant = '') {
    this.#tenant = tenant;
    this.leaf = leaf;
    this.longWindowKey = leaf.long && keyOfWindow(leaf.long);
    const { operator = 'sum' } = leaf.aggregation ?? {};
    this.#aggregator = operator === ALL_VALUES ? new ValueLists() : new Aggregator(operator);
  }

  selects(labels: readonly Label[]): boolean {
    const { program, relabel } = this.leaf;
    return (
      matchesAll(program.matchers, labels) && (relabel === undefined || relabel(labels, this.#tenant) !== undefined)
    );
  }

  get isOverLimit(): boolean {
    return this.#overLimit.size > 0;
  }

  /** Returns whether a series that it selects may {@link join}. If not, the series' cluster fails. */
  admits(labels: readonly Label[], pair: string): boolean {
    if (this.#size < (this.leaf.maxSeries ?? Infinity)) return true;
    this.#overLimit.add(this.leaf.perCluster === undefined ? pair : labelValue(this.#groupLabels(labels), CLUSTER));
    return false;
  }

  /** Makes room, because one of its series has been closed. */
  leave(): void {
    this.#size--;
  }

  /** @param pair the HA cluster that sent the series. A leaf for each cluster goes by its label instead. */
  join(series: number, labels: readonly Label[], pair: string): void {
    const own = this.#groupLabels(labels);
    const cluster = this.leaf.perCluster === undefined ? pair : labelValue(own, CLUSTER);
    const members = this.#byCluster.get(cluster) ?? new Members(this.leaf);
    this.#byCluster.set(cluster, members);
    members.add(series, own);
    this.#size++;
  }

  #groupLabels(labels: readonly Label[]): readonly Label[] {
    const { aggregation, program, relabel } = this.leaf;
    const relabeled = relabel?.(labels, this.#tenant) ?? labels;
    const computed = program.nameless ? filterLabels(relabeled, WITHOUT_METADATA) : relabeled;
    return aggregation === undefined ? computed : filterLabels(computed, aggregation.by);
  }

  /** Checks whether it has series of some clusters, with or without a result. */
  hasSeriesOf(isWanted: (cluster: string) => boolean): boolean {
    return [...this.#byCluster.keys()].some(isWanted);
  }

  evaluate(timeOf: ClusterTimes, storage: Storage): readonly GroupPartial[] {
    const partials: GroupPartial[] = [];
    for (const [cluster, members] of this.#byCluster) {
      const timeMs = timeOf(cluster);
      if (timeMs !== undefined && !this.#overLimit.has(cluster)) this.#evaluate(members, timeMs, storage, partials);
    }
    for (const cluster of this.#overLimit)
      if (timeOf(cluster) !== undefined) partials.push(overLimitPartial(this.leaf, cluster));
    return partials;
  }

  #evaluate(members: Members, timeMs: number, { store, window, past, sealedMs }: Storage, into: GroupPartial[]): void {
    const { program, aggregation, long } = this.leaf;
    const toMs = timeMs - program.offsetMs;
    const range = { fromMs: toMs - program.rangeMs, toMs };
    const recent = long === undefined ? range : { fromMs: Math.max(range.fromMs, sealedMs), toMs };
    if (aggregation !== undefined) this.#aggregator.clear(members.groups.length);
    for (let index = 0; index < members.series.length; index++) {
      const series = members.series.at(index);
      if (program.seesAhead === true && store.newestMs(series) > toMs) {
        into.push({ labels: members.labelsAt(index), partial: toPartial(1) });
        continue;
      }
      clearWindow(window);
      window.middle = undefined;
      past?.read(series, range, window);
      if (store.newestMs(series) > recent.fromMs && toMs > recent.fromMs) store.read(series, recent, window);
      if (isEmpty(window)) continue;
      const group = members.groupOf.at(index);
      if (program.samplesOf !== undefined) {
        this.#addSamples(group, program.samplesOf(window, range));
        continue;
      }
      const value = program.evaluate(window, range, timeMs);
      if (value === undefined) continue;
      if (aggregation === undefined) into.push({ labels: members.labelsAt(index), partial: toPartial(value) });
      else this.#aggregator.add(group, value, timeMs);
    }
    if (aggregation === undefined) return;
    for (const [group, labels] of members.groups.entries())
      for (const partial of this.#aggregator.partialsOf(group)) into.push({ labels, partial });
  }

  #addSamples(group: number, { length, times, values }: Samples): void {
    for (let index = 0; index < length; index++) {
      this.#aggregator.add(group, values[index] ?? NaN, times[index] ?? 0);
    }
  }

  /** Sorts the series by their senders again. A leaf for each cluster goes by their labels, which never change. */
  regroup(senderOf: (series: number) => string): void {
    if (this.leaf.perCluster !== undefined) return;
    const before = [...this.#byCluster.values()];
    this.#byCluster.clear();
    for (const old of before) {
      for (let index = 0; index < old.series.length; index++) {
        const series = old.series.at(index);
        const members = entryOf(this.#byCluster, senderOf(series), () => new Members(this.leaf));
        members.add(series, old.labelsAt(index));
      }
    }
  }

  /** Removes closed series and any groups that become empty. */
  sweep(isClosed: (series: number) => boolean): void {
    for (const [cluster, members] of this.#byCluster) {
      const open: number[] = [];
      for (let index = 0; index < members.series.length; index++)
        if (!isClosed(members.series.at(index))) open.push(index);
      if (open.length === members.series.length) continue;
      const remaining = new Members(this.leaf);
      for (const index of open) remaining.add(members.series.at(index), members.labelsAt(index));
      if (open.length === 0) this.#byCluster.delete(cluster);
      else this.#byCluster.set(cluster, remaining);
    }
  }
}

function isEmpty({ floats, histograms, middle }: SeriesWindow): boolean {
  return floats.length === 0 && histograms.length === 0 && middle === undefined;
}

/** Wraps a single value as a partial. */
function toPartial(value: Value): PartialState {
  return typeof value === 'number'
    ? { numbers: [1, value, 0] }
    : { numbers: [0, 0, 0], histogram: value, histograms: 1 };
}
