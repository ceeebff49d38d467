import { Int32List, type Label, sharedLabel } from '@tandem/prometheus/series';

import {
  Aggregator,
  ALL_VALUES,
  type GroupPartial,
  type PartialBuilder,
  type PartialState,
  ValueLists,
} from '../aggregate/aggregator.ts';
import { filterLabels, labelValue, seriesKey, WITHOUT_METADATA } from '../grouping.ts';
import type { PastWindow } from '../part-format/past-window.ts';
import { keyOfWindow, sealedUntil } from '../part-format/spans.ts';
import type { Leaf } from '../plan/program.ts';
import type { Value } from '../value.ts';
import type { SampleStore } from '../window/sample-store.ts';
import { clearWindow, type Samples } from '../window/samples.ts';
import type { SeriesWindow } from '../window/summary.ts';

/** The series that a leaf selects in one source partition, and their groups. */
export class LeafState {
  readonly leaf: Leaf;
  /** Identifies the leaf's window, if that is long. */
  readonly longWindowKey: string | undefined;
  readonly #aggregator: PartialBuilder;
  /** Parallel lists of series ids and their group indexes. */
  readonly #members = new Int32List();
  readonly #memberGroups = new Int32List();
  readonly #groups: (readonly Label[])[] = [];
  readonly #groupByKey = new Map<string, number>();
  readonly #tenant: string;

  constructor(leaf: Leaf, tenant = '') {
    this.#tenant = tenant;
    this.leaf = leaf;
    this.longWindowKey = leaf.long && keyOfWindow(leaf.long);
    const { operator = 'sum' } = leaf.aggregation ?? {};
    this.#aggregator = operator === ALL_VALUES ? new ValueLists() : new Aggregator(operator);
  }

  get series(): number {
    return this.#members.length;
  }

  get groups(): number {
    return this.#groups.length;
  }

  selects(labels: readonly Label[]): boolean {
    const { program, relabel } = this.leaf;
    const isSelected = program.matchers.every(({ name, matches }) => matches(labelValue(labels, name)));
    return isSelected && (relabel === undefined || relabel(labels, this.#tenant) !== undefined);
  }

  join(series: number, labels: readonly Label[]): void {
    this.#members.push(series);
    this.#memberGroups.push(this.#groupOf(this.#groupLabels(labels)));
  }

  #groupLabels(labels: readonly Label[]): readonly Label[] {
    const { aggregation, program, relabel } = this.leaf;
    const relabeled = relabel?.(labels, this.#tenant) ?? labels;
    const computed = program.nameless ? filterLabels(relabeled, WITHOUT_METADATA) : relabeled;
    return aggregation === undefined ? computed : filterLabels(computed, aggregation.by);
  }

  /** @param window a buffer to read into */
  evaluate(timeMs: number, store: SampleStore, window: SeriesWindow, past?: PastWindow): readonly GroupPartial[] {
    const { program, aggregation, long } = this.leaf;
    const toMs = timeMs - program.offsetMs;
    const range = { fromMs: toMs - program.rangeMs, toMs };
    const recent = long === undefined ? range : { fromMs: Math.max(range.fromMs, sealedUntil(timeMs)), toMs };
    if (aggregation !== undefined) this.#aggregator.clear(this.#groups.length);
    const singles: GroupPartial[] = [];
    for (let index = 0; index < this.#members.length; index++) {
      const series = this.#members.at(index);
      if (program.seesAhead === true && store.newestMs(series) > toMs) {
        singles.push({ labels: this.#labelsOf(this.#memberGroups.at(index)), partial: toPartial(1) });
        continue;
      }
      clearWindow(window);
      window.middle = undefined;
      past?.read(series, range, window);
      if (store.newestMs(series) > recent.fromMs && toMs > recent.fromMs) store.read(series, recent, window);
      if (isEmpty(window)) continue;
      const group = this.#memberGroups.at(index);
      if (program.samplesOf !== undefined) {
        this.#addSamples(group, program.samplesOf(window, range));
        continue;
      }
      const value = program.evaluate(window, range, timeMs);
      if (value === undefined) continue;
      if (aggregation === undefined) singles.push({ labels: this.#labelsOf(group), partial: toPartial(value) });
      else this.#aggregator.add(group, value, timeMs);
    }
    return aggregation === undefined ? singles : this.#partials();
  }

  #addSamples(group: number, { length, times, values }: Samples): void {
    for (let index = 0; index < length; index++) {
      this.#aggregator.add(group, values[index] ?? NaN, times[index] ?? 0);
    }
  }

  /** Removes closed series and any groups that become empty. */
  sweep(isClosed: (series: number) => boolean): void {
    const remaining: { readonly series: number; readonly labels: readonly Label[] }[] = [];
    for (let index = 0; index < this.#members.length; index++) {
      const series = this.#members.at(index);
      if (!isClosed(series)) remaining.push({ series, labels: this.#labelsOf(this.#memberGroups.at(index)) });
    }
    if (remaining.length === this.#members.length) return;
    this.#members.clear();
    this.#memberGroups.clear();
    this.#groups.length = 0;
    this.#groupByKey.clear();
    for (const { series, labels } of remaining) {
      this.#members.push(series);
      this.#memberGroups.push(this.#groupOf(labels));
    }
  }

  #groupOf(labels: readonly Label[]): number {
    const group = this.#groups.length;
    if (this.leaf.aggregation !== undefined) {
      const key = seriesKey(labels);
      const existing = this.#groupByKey.get(key);
      if (existing !== undefined) return existing;
      this.#groupByKey.set(key, group);
    }
    // Unlike a list that has grown, this one has no spare room.
    this.#groups.push(labels.map(sharedLabel));
    return group;
  }

  #labelsOf(group: number): readonly Label[] {
    return this.#groups[group] ?? [];
  }

  #partials(): readonly GroupPartial[] {
    const partials: GroupPartial[] = [];
    for (let group = 0; group < this.#groups.length; group++) {
      for (const partial of this.#aggregator.partialsOf(group))
        partials.push({ labels: this.#labelsOf(group), partial });
    }
    return partials;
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
