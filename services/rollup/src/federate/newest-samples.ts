import { fromMessage } from '@tandem/prometheus/histogram';
import { type Label, sharedLabel } from '@tandem/prometheus/series';
import { FingerprintMap, labelValue, sortedLabels } from '@tandem/promql';
import { METRIC_NAME, type Selector } from '@tandem/promql/syntax';
import type { SampleReader } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';
import { inTurn } from '@tandem/runtime/time';

import { HeldSeries, type SampleValue } from './held-series.ts';
import { Selection } from './selection.ts';

/** What all tenants hold together. */
export class Usage {
  series = 0;
  bytes = 0;
  /** The labels that were counted last, each in the place of its hash. Many series share one. */
  readonly #counted = new Array<Label | undefined>(COUNTED_LABELS);

  /** Estimates what a new series adds. */
  bytesOfSeries(labels: readonly Label[]): number {
    let bytes = BYTES.series + labels.length * BYTES.reference;
    for (const label of labels) {
      const place = sharedLabel(label).low & (COUNTED_LABELS - 1);
      if (this.#counted[place] === label) continue;
      bytes += BYTES.label + (label.name.length + label.value.length) * BYTES.character;
      if (label.value.length <= MAX_SHARED_LENGTH) this.#counted[place] = label;
    }
    return bytes;
  }
}

interface ReadOptions {
  /** Wall clock, Unix ms. */
  readonly nowMs: number;
  /** Older samples are passed over. */
  readonly oldestMs: number;
  /** Whether there is memory to remember the series that are not selected, which saves decoding their labels again. */
  readonly remembersOthers: boolean;
  readonly unreadable: (problem: string) => void;
}

const BYTES = { series: 260, reference: 8, label: 200, character: 3, metric: 300, unselected: 40 };
const COUNTED_LABELS = 1 << 16;
const MAX_SHARED_LENGTH = 256;
/** The return values of `SampleReader.series`. */
const ACCEPTED = 0;
const SKIPPED = -1;
const SERIES_PER_STEP = 2048;

/**
 * Keeps the newest sample of each selected series of one tenant. Samples may be repeated or out of order. A stale series
 * is therefore kept for the lookback, so that an older sample cannot revive it.
 */
export class NewestSamples {
  readonly #usage: Usage;
  readonly #byMetric = new Map<string, Set<HeldSeries>>();
  /** Indexes into `#all`, whose free places are listed too. */
  readonly #byFingerprint = new FingerprintMap();
  readonly #all: (HeldSeries | undefined)[] = [];
  readonly #free: number[] = [];
  #unselected = new FingerprintMap();
  #selection = new Selection([]);
  #bytes = 0;

  constructor(usage: Usage) {
    this.#usage = usage;
  }

  get size(): number {
    return this.#byFingerprint.size;
  }

  /** An estimate of its memory. */
  get bytes(): number {
    return this.#bytes;
  }

  get byMetric(): ReadonlyMap<string, ReadonlySet<HeldSeries>> {
    return this.#byMetric;
  }

  /** Series that these selectors do not match stay until the next {@link sweep}. */
  select(selectors: readonly Selector[]): void {
    this.#selection = new Selection(selectors);
    this.forgetUnselected();
  }

  forgetUnselected(): void {
    if (this.#unselected.size === 0) return;
    this.#count(-this.#unselected.size * BYTES.unselected);
    this.#unselected = new FingerprintMap();
  }

  /** Drops the samples whose time has not come, because the rules have taken them back. */
  forgetFuture(nowMs: number): void {
    for (const series of this.#all) series?.forgetFuture(nowMs);
  }

  /** Removes the series that are too old or no longer selected. One that moves in its table meanwhile goes next time. */
  async sweep(oldestMs: number, nowMs: number): Promise<void> {
    const removeIfDone = (index: number): boolean => {
      const series = this.#all[index];
      series?.advance(nowMs);
      if (series === undefined || (series.lastMs >= oldestMs && this.#selection.selects(series.metric, series.labels)))
        return false;
      this.#remove(index, series);
      return true;
    };
    let from = 0;
    while (await inTurn(() => this.#byFingerprint.prune(removeIfDone, from, (from += SERIES_PER_STEP))));
    this.#byFingerprint.compact();
  }

  /** Returns the memory of each selector's series. One that several selectors match counts for each of them. */
  async weigh(): Promise<ReadonlyMap<Selector, number>> {
    const weights = new Map<Selector, number>();
    const weighFrom = (from: number): void => {
      for (const series of this.#all.slice(from, from + SERIES_PER_STEP)) {
        if (series === undefined) continue;
        for (const { selector, passes } of this.#selection.ofMetric(series.metric))
          if (passes(series.labels)) weights.set(selector, (weights.get(selector) ?? 0) + series.bytes);
      }
    };
    for (let from = 0; from < this.#all.length; from += SERIES_PER_STEP) await inTurn(() => weighFrom(from));
    return weights;
  }

  /** Returns a reader for one record. */
  reader({ nowMs, oldestMs, remembersOthers, unreadable }: ReadOptions): SampleReader {
    let series: HeldSeries | undefined;
    const add = (timeMs: number, value: SampleValue): void => {
      if (timeMs >= oldestMs && series !== undefined) this.#count(series.add(timeMs, value, nowMs));
    };
    return {
      metrics: this.#selection.metrics,
      series: (high, low, labels) => {
        const index = this.#byFingerprint.get(high, low);
        if (index !== undefined) series = this.#all[index];
        else if (this.#unselected.get(high, low) !== undefined) return SKIPPED;
        else series = this.#open(high, low, sortedLabels(labels()));
        if (series !== undefined) return ACCEPTED;
        if (remembersOthers) {
          this.#unselected.set(high, low, 0);
          this.#count(BYTES.unselected);
        }
        return SKIPPED;
      },
      sample: (_series, timeMs, value) => add(timeMs, value),
      stale: (_series, timeMs) => add(timeMs, 'stale'),
      histogram: (_series, timeMs, message) => {
        const histogram = fromMessage(message);
        if (histogram.ok) add(timeMs, histogram.value);
        else unreadable(histogram.error);
      },
    };
  }

  /** Returns nothing for a series that is not selected, or has no name. */
  #open(high: number, low: number, labels: readonly Label[]): HeldSeries | undefined {
    const metric = labelValue(labels, METRIC_NAME);
    if (metric === '' || !this.#selection.selects(metric, labels)) return undefined;
    const nameAt = labels.findIndex(({ name }) => name === METRIC_NAME);
    const series = new HeldSeries(metric, labels.toSpliced(nameAt, 1), this.#usage.bytesOfSeries(labels));
    const index = this.#free.pop() ?? this.#all.length;
    this.#all[index] = series;
    this.#byFingerprint.set(high, low, index);
    const others = entryOf(this.#byMetric, metric, () => new Set<HeldSeries>()).add(series);
    this.#count(series.bytes + (others.size === 1 ? BYTES.metric : 0));
    this.#usage.series++;
    return series;
  }

  #remove(index: number, series: HeldSeries): void {
    this.#all[index] = undefined;
    this.#free.push(index);
    const others = this.#byMetric.get(series.metric);
    others?.delete(series);
    if (others?.size === 0) this.#byMetric.delete(series.metric);
    this.#count(-series.bytes - (others?.size === 0 ? BYTES.metric : 0));
    this.#usage.series--;
  }

  #count(bytes: number): void {
    if (bytes === 0) return;
    this.#bytes += bytes;
    this.#usage.bytes += bytes;
  }
}
