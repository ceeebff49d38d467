import { LabelHasher } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { spanEquals, textOf } from '../protobuf/cursor.ts';
import type { Protocol } from '../protocol.ts';
import type { ItemView } from '../series-tracker.ts';
import { CurrentItem } from '../wire/current-item.ts';
import type { LabelSpan } from '../wire/series-state.ts';
import { type Walker, walkOver } from '../wire/walker.ts';

/** A lazy view of the current series. The same object is reused between calls. Names are given as UTF-8. */
export interface SeriesView {
  /** The signed halves of its fingerprint. */
  readonly high: number;
  readonly low: number;
  isNamed(metric: Uint8Array): boolean;
  /** Returns the value of a label, which is empty if the series lacks it. */
  label(name: Uint8Array): string;
  /** Returns an unsigned 32-bit hash of the values of two labels, without decoding them. */
  hashOf(first: Uint8Array, second: Uint8Array): number;
  /** Passes each label that has a value, in request order and undecoded. The arguments are valid during the call. */
  eachLabel(visit: (data: Uint8Array, span: Readonly<LabelSpan>) => void): void;
}

export interface SampleVisitor {
  /** Return true to have `sample` called for each sample of this series, or false to skip them. */
  series(series: SeriesView): boolean;
  sample(timestampMs: number, item: ItemView): void;
}

/** Only so much of a value is read, because many 2.0 series can share one huge symbol. */
const MAX_VALUE_BYTES = 4096;

/** Passes the samples and native histograms of the wanted series to a visitor. Fingerprints leave out `replicaLabel`. */
export function visitSamples(
  protocol: Protocol,
  data: Uint8Array,
  replicaLabel: string | null,
  visitor: SampleVisitor,
): { readonly ok: true } | Failure {
  return walkOver(protocol, data, { clusterLabel: null, replicaLabel, fingerprints: true }, (walker) => {
    const series = new CurrentSeries(walker);
    const item = new CurrentItem(walker);
    while (walker.next()) {
      const { items } = walker.series;
      if (items.length === 0 || !visitor.series(series)) continue;
      for (let index = 0; index < items.length; index++) {
        item.moveTo(index);
        visitor.sample(items.time(index), item);
      }
    }
    return { ok: true } as const;
  });
}

class CurrentSeries implements SeriesView {
  readonly #walker: Walker;
  readonly #hasher: LabelHasher;
  readonly #span: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };

  constructor(walker: Walker) {
    this.#walker = walker;
    this.#hasher = new LabelHasher(walker.cursor.view);
  }

  get high(): number {
    return this.#walker.series.high;
  }

  get low(): number {
    return this.#walker.series.low;
  }

  isNamed(metric: Uint8Array): boolean {
    const { metricFrom, metricTo } = this.#walker.series;
    return metricTo - metricFrom === metric.length && spanEquals(this.#walker.texts, metricFrom, metricTo, metric);
  }

  label(name: Uint8Array): string {
    const { valueFrom, valueTo } = this.#find(name);
    return textOf(this.#walker.cursor.data, valueFrom, valueTo);
  }

  hashOf(first: Uint8Array, second: Uint8Array): number {
    const { valueFrom: firstFrom, valueTo: firstTo } = this.#find(first);
    const { valueFrom, valueTo } = this.#find(second);
    this.#hasher.hash(firstFrom, firstTo, valueFrom, valueTo);
    return this.#hasher.low >>> 0;
  }

  eachLabel(visit: (data: Uint8Array, span: Readonly<LabelSpan>) => void): void {
    const walker = this.#walker;
    const span = this.#span;
    const count = walker.labelCount();
    for (let index = 0; index < count; index++) {
      walker.readLabel(index, span);
      if (span.valueFrom < span.valueTo) visit(walker.cursor.data, span);
    }
  }

  /** The result is valid until the next call. */
  #find(name: Uint8Array): LabelSpan {
    const walker = this.#walker;
    const span = this.#span;
    const count = walker.labelCount();
    for (let index = 0; index < count; index++) {
      walker.readLabel(index, span);
      if (!spanEquals(walker.cursor.data, span.nameFrom, span.nameTo, name)) continue;
      span.valueTo = Math.min(span.valueTo, span.valueFrom + MAX_VALUE_BYTES);
      return span;
    }
    span.valueFrom = 0;
    span.valueTo = 0;
    return span;
  }
}
