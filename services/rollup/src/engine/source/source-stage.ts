import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { Int32List, type Label } from '@tandem/prometheus/series';

import { type GroupPart } from '../aggregate/part.ts';
import { type Leaf } from '../plan/leaf.ts';
import { LOOKBACK_MS } from '../plan/series-program.ts';
import { FingerprintMap } from '../window/fingerprint-map.ts';
import { SampleStore, type WindowSamples } from '../window/sample-store.ts';
import { createSamples } from '../window/samples.ts';
import { LeafState } from './leaf-state.ts';

/** How long it is remembered that no rule selects a series, ms of samples: what was seen once does not stay for ever. */
const REMEMBER_UNSELECTED_MS = 3_600_000;

/** Of a series that no rule selects. */
export const UNSELECTED = -1;

/** What a leaf came to in one source at a time. */
export interface LeafParts {
  readonly leaf: Leaf;
  readonly groups: readonly GroupPart[];
}

/**
 * The first stage of roll-ups, for one source of series (a partition): keeps the windows of those that rules select, and
 * computes from them what the leaves of the rules come to at a time. A function of the samples it was given, in their order.
 */
export class SourceStage {
  readonly #store = new SampleStore();
  readonly #window: WindowSamples = {
    floats: createSamples(),
    histograms: { length: 0, points: [] },
    ended: false,
    heardSinceMs: Infinity,
  };
  /** The newest timestamp of the tenant's samples, whether rules select them or not; Unix ms. */
  #heardMs = -Infinity;
  #leaves: readonly LeafState[] = [];
  /** Leaves that name one metric, by it; and all others. */
  readonly #byMetric = new Map<string, LeafState[]>();
  readonly #ofAnyMetric: LeafState[] = [];
  #maxWindowMs = 0;
  /** Of every series, also those that are not selected. */
  readonly #numbers = new FingerprintMap();
  #unselectedFromMs: number | undefined;
  /** By series: which of the lists has the leaves it is in. */
  readonly #selectedBy = new Int32List();
  readonly #free: number[] = [];
  /** Series that have ended, and are still in their leaves. */
  readonly #closed = new Set<number>();
  /** Series of the same leaves share one list of them. */
  #lists: (readonly LeafState[])[] = [];
  readonly #listByKey = new Map<string, number>();

  constructor(leaves: readonly Leaf[]) {
    this.#arrange(leaves.map((leaf) => new LeafState(leaf)));
  }

  #arrange(leaves: readonly LeafState[]): void {
    this.#leaves = leaves;
    this.#maxWindowMs = Math.max(0, ...leaves.map(({ leaf: { program } }) => program.rangeMs + program.offsetMs));
    this.#listByKey.clear();
    this.#byMetric.clear();
    this.#ofAnyMetric.length = 0;
    for (const state of leaves) {
      const { metric } = state.leaf.program;
      if (metric === undefined) this.#ofAnyMetric.push(state);
      else this.#byMetric.set(metric, [...(this.#byMetric.get(metric) ?? []), state]);
    }
  }

  /** Notes that there are samples of the tenant between two times, Unix ms. */
  hear(fromMs: number, toMs: number): void {
    if (fromMs > this.#heardMs + LOOKBACK_MS) this.#window.heardSinceMs = fromMs;
    this.#heardMs = Math.max(this.#heardMs, toMs);
  }

  /** Whether the tenant is there at a time: as long as a series would be, so that it is the same after a restart. */
  isHeard(timeMs: number): boolean {
    return this.#heardMs > timeMs - LOOKBACK_MS;
  }

  /** How many series are selected. */
  get series(): number {
    return this.#selectedBy.length - this.#free.length - this.#closed.size;
  }

  /** The number of a series, or {@link UNSELECTED}; `undefined` where it has to be {@link open opened} first. */
  find(high: number, low: number): number | undefined {
    return this.#numbers.get(high, low);
  }

  /** Takes a series in: its number from now on. Its labels are in the order of their names. */
  open(high: number, low: number, labels: readonly Label[]): number {
    const list = this.#selecting(labels);
    const selecting = this.#lists[list] ?? [];
    if (selecting.length === 0) {
      this.#numbers.set(high, low, UNSELECTED);
      return UNSELECTED;
    }
    const series = this.#free.pop() ?? this.#selectedBy.length;
    if (series === this.#selectedBy.length) this.#selectedBy.push(list);
    else this.#selectedBy.set(series, list);
    this.#numbers.set(high, low, series);
    this.#store.open(series);
    for (const leaf of selecting) leaf.join(series, labels);
    return series;
  }

  /** Takes a sample; `false` where it is not newer than the series' last one, and changes nothing. */
  add(series: number, timeMs: number, value: number): boolean {
    return this.#store.add(series, timeMs, value);
  }

  /** Takes a native histogram. */
  addHistogram(series: number, timeMs: number, histogram: FloatHistogram): boolean {
    return this.#store.addHistogram(series, timeMs, histogram);
  }

  /** Takes a stale marker. */
  end(series: number, timeMs: number): boolean {
    return this.#store.end(series, timeMs);
  }

  /** The leaves that a series is in. */
  leavesOf(series: number): readonly Leaf[] {
    return this.#leavesIn(series).map(({ leaf }) => leaf);
  }

  /** What some leaves come to at a time (Unix ms). */
  evaluate(timeMs: number, wanted: ReadonlySet<Leaf>): readonly LeafParts[] {
    return this.#leaves
      .filter(({ leaf }) => wanted.has(leaf))
      .map((state) => ({ leaf: state.leaf, groups: state.evaluate(timeMs, this.#store, this.#window) }));
  }

  /** Gives back what no evaluation at or after a time looks at, and series of which nothing is left. */
  sweep(timeMs: number): void {
    const oldestMs = timeMs - this.#maxWindowMs;
    this.#unselectedFromMs ??= timeMs;
    const forgetsUnselected = timeMs - this.#unselectedFromMs >= REMEMBER_UNSELECTED_MS;
    if (forgetsUnselected) this.#unselectedFromMs = timeMs;
    this.#numbers.prune((series) => {
      if (series === UNSELECTED) return forgetsUnselected;
      if (this.#store.newestMs(series) > oldestMs) {
        this.#store.dropBefore(series, oldestMs);
        return false;
      }
      this.#close(series);
      return true;
    });
    this.#forgetClosed();
  }

  /** Lets go of all leaves but some, and of the series that none of those selects. */
  retain(leaves: ReadonlySet<Leaf>): void {
    this.#arrange(this.#leaves.filter(({ leaf }) => leaves.has(leaf)));
    this.#lists = this.#lists.map((list) => list.filter(({ leaf }) => leaves.has(leaf)));
    this.#numbers.prune((series) => {
      if (series === UNSELECTED || this.#leavesIn(series).length > 0) return false;
      this.#close(series);
      return true;
    });
    this.#forgetClosed();
  }

  #leavesIn(series: number): readonly LeafState[] {
    return series === UNSELECTED ? [] : (this.#lists[this.#selectedBy.at(series)] ?? []);
  }

  #close(series: number): void {
    this.#store.close(series);
    this.#closed.add(series);
  }

  /** Leaves pass over series that are closed; they are put in order anew when those are many. */
  #forgetClosed(): void {
    if (this.#closed.size * 8 <= this.series) return;
    for (const leaf of this.#leaves) leaf.sweep((series) => this.#closed.has(series));
    for (const series of this.#closed) this.#free.push(series);
    this.#closed.clear();
  }

  /** Which list has the leaves that select a series. */
  #selecting(labels: readonly Label[]): number {
    const values = new Map(labels.map(({ name, value }) => [name, value]));
    const named = this.#byMetric.get(values.get('__name__') ?? '') ?? [];
    const selecting = [...named, ...this.#ofAnyMetric].filter((leaf) => leaf.selects(labels, values));
    const key = selecting.map((leaf) => this.#leaves.indexOf(leaf)).join();
    const known = this.#listByKey.get(key);
    if (known !== undefined) return known;
    this.#listByKey.set(key, this.#lists.push(selecting) - 1);
    return this.#lists.length - 1;
  }
}
