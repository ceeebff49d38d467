import type { Value } from '../values/value.ts';
import type { SampleSource, SampleStore } from './sample-store.ts';
import { reserve, type TimeRange, type WindowSamples } from './samples.ts';

/** An evaluation that will be repeated once its samples are complete. */
export interface ProvisionalTick {
  /** Unix ms. */
  readonly timeMs: number;
  readonly isRepeated: () => boolean;
}

interface Point {
  readonly tick: ProvisionalTick;
  /** A stale marker has none. */
  readonly value: Value | undefined;
}

/** Continues the series of a store with provisional samples, each of which counts until its tick is repeated. */
export class ProvisionalSamples implements SampleSource {
  readonly #store: SampleStore;
  readonly #bySeries = new Map<number, Point[]>();

  constructor(store: SampleStore) {
    this.#store = store;
  }

  has(series: number): boolean {
    return this.#bySeries.has(series);
  }

  /** Adds a sample or a stale marker, unless the series has one that is as new. */
  add(series: number, tick: ProvisionalTick, value: Value | undefined): void {
    if (tick.timeMs <= this.newestMs(series)) return;
    if (this.#bySeries.get(series)?.push({ tick, value }) === undefined) this.#bySeries.set(series, [{ tick, value }]);
  }

  newestMs(series: number): number {
    return Math.max(this.#store.newestMs(series), this.#bySeries.get(series)?.at(-1)?.tick.timeMs ?? -Infinity);
  }

  read(series: number, range: TimeRange, into: WindowSamples): void {
    this.#store.read(series, range, into);
    const afterMs = Math.max(range.fromMs, this.#store.newestMs(series));
    for (const { tick, value } of this.#bySeries.get(series) ?? []) {
      if (tick.timeMs > afterMs && tick.timeMs <= range.toMs && !tick.isRepeated()) append(into, tick.timeMs, value);
    }
  }

  /** Frees the samples of the ticks that have been repeated. */
  sweep(): void {
    for (const [series, points] of this.#bySeries) {
      const open = points.filter(({ tick }) => !tick.isRepeated());
      if (open.length === 0) this.#bySeries.delete(series);
      else this.#bySeries.set(series, open);
    }
  }
}

function append(window: WindowSamples, timeMs: number, value: Value | undefined): void {
  const { floats, histograms } = window;
  window.ended = value === undefined;
  if (typeof value === 'number') {
    reserve(floats, 1);
    floats.times[floats.length] = timeMs;
    floats.values[floats.length++] = value;
  } else if (value !== undefined) histograms.points[histograms.length++] = { timeMs, histogram: value };
}
