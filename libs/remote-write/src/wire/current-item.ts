import type { HistogramMessage } from '@tandem/prometheus/histogram';
import { isStaleMarker } from '@tandem/prometheus/series';

import { spanEquals } from '../protobuf/cursor.ts';
import { readHistogram } from '../protobuf/histogram-message.ts';
import { HISTOGRAM, METRIC_TYPE, RESET_HINT_GAUGE } from '../protobuf/tags.ts';
import { enumAt, uint64At } from '../protobuf/varint.ts';
import type { ItemView } from '../series-tracker.ts';
import { NATIVE } from './series-state.ts';
import type { Walker } from './walker.ts';

/** A lazy view of one item in the walker's current series. */
export class CurrentItem implements ItemView {
  readonly #walker: Walker;
  readonly #histogram: HistogramFields;
  #index = 0;

  constructor(walker: Walker) {
    this.#walker = walker;
    this.#histogram = new HistogramFields(walker);
  }

  moveTo(index: number): void {
    this.#index = index;
  }

  get value(): number {
    const { series, cursor } = this.#walker;
    const index = this.#index;
    if (series.items.kind(index) === NATIVE) return this.#histogram.read(index).count;
    const at = series.items.valueAt(index);
    return at < 0 ? 0 : cursor.view.getFloat64(at, true);
  }

  get stale(): boolean {
    const { series, cursor } = this.#walker;
    const index = this.#index;
    if (series.items.kind(index) === NATIVE) return this.#histogram.read(index).stale;
    return isStaleAt(cursor.view, series.items.valueAt(index));
  }

  get histogram(): HistogramMessage | undefined {
    const { series, cursor } = this.#walker;
    const index = this.#index;
    return series.items.kind(index) === NATIVE ? readHistogram(cursor, series.items.from(index)) : undefined;
  }

  get monotonic(): boolean {
    const { series, cursor } = this.#walker;
    const index = this.#index;
    if (series.items.kind(index) === NATIVE) return !this.#histogram.read(index).gauge;
    switch (series.typeAt < 0 ? METRIC_TYPE.unspecified : enumAt(cursor.data, series.typeAt)) {
      case METRIC_TYPE.counter:
      case METRIC_TYPE.histogram:
        return true;
      case METRIC_TYPE.gauge:
      case METRIC_TYPE.gaugeHistogram:
      case METRIC_TYPE.info:
      case METRIC_TYPE.stateSet:
        return false;
      default:
        return hasCounterSuffix(this.#walker.texts, series.metricFrom, series.metricTo);
    }
  }
}

/** Locates a native histogram's fields once, on first access. */
class HistogramFields {
  readonly #walker: Walker;
  /** Offset of the cached histogram. */
  #from = -1;
  /** Field offsets. An omitted field has offset -1 and value 0. */
  #countAt = -1;
  #countIsFloat = false;
  #sumAt = -1;
  #hintAt = -1;

  constructor(walker: Walker) {
    this.#walker = walker;
  }

  /** Moves to item `index` of the current series. */
  read(index: number): this {
    const { items } = this.#walker.series;
    const from = items.from(index);
    if (from !== this.#from) this.#readFields(from, items.to(index));
    return this;
  }

  get count(): number {
    const { data, view } = this.#walker.cursor;
    if (this.stale) return NaN;
    if (this.#countAt < 0) return 0;
    return this.#countIsFloat ? view.getFloat64(this.#countAt, true) : uint64At(data, this.#countAt);
  }

  get stale(): boolean {
    return isStaleAt(this.#walker.cursor.view, this.#sumAt);
  }

  get gauge(): boolean {
    return this.#hintAt >= 0 && enumAt(this.#walker.cursor.data, this.#hintAt) === RESET_HINT_GAUGE;
  }

  /** The walker has already validated the field boundaries. */
  #readFields(from: number, to: number): void {
    const { cursor } = this.#walker;
    const resume = cursor.at;
    this.#from = from;
    this.#countAt = this.#sumAt = this.#hintAt = -1;
    cursor.at = from;
    cursor.tag();
    cursor.end();
    while (cursor.at < to) {
      const tag = cursor.tag();
      this.#recordField(tag, cursor.at);
      cursor.skip(tag);
    }
    cursor.at = resume;
  }

  /** The last occurrence of a field wins, including between integer and float counts. */
  #recordField(tag: number, at: number): void {
    switch (tag) {
      case HISTOGRAM.countInt:
      case HISTOGRAM.countFloat:
        this.#countAt = at;
        this.#countIsFloat = tag === HISTOGRAM.countFloat;
        break;
      case HISTOGRAM.sum:
        this.#sumAt = at;
        break;
      case HISTOGRAM.resetHint:
        this.#hintAt = at;
        break;
    }
  }
}

function isStaleAt(view: DataView, at: number): boolean {
  return at >= 0 && isStaleMarker(view.getInt32(at + 4, true), view.getInt32(at, true));
}

const encoder = new TextEncoder();
const COUNTER_SUFFIXES = ['_total', '_count', '_sum', '_bucket'].map((suffix) => encoder.encode(suffix));

/** Checks for a counter suffix, including the counter parts of histograms and summaries. */
function hasCounterSuffix(data: Uint8Array, from: number, to: number): boolean {
  for (const suffix of COUNTER_SUFFIXES) {
    if (to - from >= suffix.length && spanEquals(data, to - suffix.length, to, suffix)) return true;
  }
  return false;
}
