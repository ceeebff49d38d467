import { STALE_MARKER_HIGH, STALE_MARKER_LOW } from '@tandem/prometheus/series';
import { BUCKET_SPAN, HISTOGRAM, SAMPLE, V2, Writer } from '@tandem/remote-write';

import { RefusedRequest, SMALLER_BATCHES } from './messages.ts';
import { type Fault, mapKeyOf } from './texts.ts';

/** Series share their labels' objects, which remember their symbols. They serve only one request. */
export interface Label {
  readonly name: string;
  readonly value: string;
  /** These decide among labels of the same name. */
  readonly rank: number;
  readonly key: string;
  /** This is 0 until the label is first written. */
  nameRef: number;
  valueRef: number;
  /** Says why an attribute makes no label. Such a label has no name, so it sorts first. */
  readonly fault: Fault | undefined;
}

export function label(name: string, value: string, rank = 0, key = name): Label {
  return { name, value, rank, key, nameRef: 0, valueRef: 0, fault: undefined };
}

/** The times of a data point in Unix ms. `startMs` is 0 if it is unknown. */
export interface Moment {
  readonly timeMs: number;
  readonly startMs: number;
  readonly isStale: boolean;
}

export interface SeriesExemplar {
  readonly labels: readonly Label[];
  readonly value: number;
  readonly timeMs: number;
}

export interface NativeHistogram {
  readonly schema: number;
  readonly count: number;
  readonly sum: number;
  readonly zeroThreshold: number;
  readonly zeroCount: number;
  /** Counts by ascending index. */
  readonly positive: ReadonlyMap<number, number>;
  readonly negative: ReadonlyMap<number, number>;
  readonly bounds: readonly number[];
}

/** Writes an uncompressed request of remote write 2.0, which alone has start times and metadata for each series. */
export class SeriesWriter {
  readonly #refs = new Map([['', 0]]);
  readonly #symbols = new Writer();
  readonly #request = new Writer();
  readonly #series = new Writer();
  readonly #metadata = new Writer();
  readonly #item = new Writer();
  readonly #part = new Writer();
  readonly #maxSamples: number;
  readonly #maxBytes: number;
  #samples = 0;

  constructor(maxSamples: number, maxBytes: number) {
    this.#maxSamples = maxSamples;
    this.#maxBytes = maxBytes;
    this.#symbols.text(V2.request.symbol, '');
  }

  /** Sets the metadata of the series that follow. */
  describe(type: number, help: string, unit: string): void {
    const metadata = this.#metadata;
    metadata.clear();
    writeInteger(metadata, V2.metadata.type, type);
    writeInteger(metadata, V2.metadata.help, this.#refOf(help));
    writeInteger(metadata, V2.metadata.unit, this.#refOf(unit));
  }

  sample(labels: readonly Label[], value: number, moment: Moment, exemplars?: readonly SeriesExemplar[]): void {
    const item = this.#item;
    item.clear();
    writeValue(item, SAMPLE.value, value, moment);
    writeInteger(item, SAMPLE.timestamp, moment.timeMs);
    if (moment.startMs !== 0) writeInteger(item, SAMPLE.start, moment.startMs);
    this.#add(labels, V2.series.sample, exemplars);
  }

  histogram(
    labels: readonly Label[],
    native: NativeHistogram,
    moment: Moment,
    exemplars: readonly SeriesExemplar[],
  ): void {
    const item = this.#item;
    item.clear();
    writeInteger(item, HISTOGRAM.countInt, native.count);
    writeValue(item, HISTOGRAM.sum, native.sum, moment);
    writeInteger(item, HISTOGRAM.schema, zigzag(native.schema));
    item.uint32(HISTOGRAM.zeroThreshold);
    item.double(native.zeroThreshold);
    writeInteger(item, HISTOGRAM.zeroCountInt, native.zeroCount);
    this.#buckets(native.negative, HISTOGRAM.negativeSpan, HISTOGRAM.negativeDeltas);
    this.#buckets(native.positive, HISTOGRAM.positiveSpan, HISTOGRAM.positiveDeltas);
    writeInteger(item, HISTOGRAM.timestamp, moment.timeMs);
    if (native.bounds.length > 0) item.header(HISTOGRAM.customValues, native.bounds.length * 8);
    for (const bound of native.bounds) item.double(bound);
    if (moment.startMs !== 0) writeInteger(item, HISTOGRAM.start, moment.startMs);
    this.#add(labels, V2.series.histogram, exemplars);
  }

  /** @throws {RefusedRequest} unless there is room for so many more samples and bytes */
  expect(samples: number, bytes: number): void {
    const hasBytes = this.#request.length + this.#symbols.length + bytes <= this.#maxBytes;
    if (hasBytes && this.#samples + samples <= this.#maxSamples) return;
    const limit = hasBytes ? `${this.#maxSamples} samples` : `${this.#maxBytes} bytes`;
    throw new RefusedRequest(413, 'too-large', `the request makes more than ${limit}: ${SMALLER_BATCHES}`);
  }

  finish(): Uint8Array {
    return Buffer.concat([this.#symbols.view(), this.#request.view()]);
  }

  #buckets(counts: ReadonlyMap<number, number>, spanTag: number, deltasTag: number): void {
    if (counts.size === 0) return;
    const part = this.#part;
    let end = 0;
    let length = 0;
    for (const index of counts.keys()) {
      length++;
      if (counts.has(index + 1)) continue;
      part.clear();
      writeInteger(part, BUCKET_SPAN.offset, zigzag(index + 1 - length - end));
      writeInteger(part, BUCKET_SPAN.length, length);
      writeField(this.#item, spanTag, part);
      end = index + 1;
      length = 0;
    }
    part.clear();
    let previous = 0;
    for (const count of counts.values()) {
      part.int64(zigzag(count - previous));
      previous = count;
    }
    writeField(this.#item, deltasTag, part);
  }

  /** Adds a series whose sample is in `#item`. */
  #add(labels: readonly Label[], tag: number, exemplars: readonly SeriesExemplar[] | undefined): void {
    const series = this.#series;
    const item = this.#item;
    series.clear();
    this.#labels(series, labels);
    writeField(series, tag, item);
    for (const exemplar of exemplars ?? NONE) {
      item.clear();
      this.#labels(item, exemplar.labels);
      item.uint32(V2.exemplar.value);
      item.double(exemplar.value);
      writeInteger(item, V2.exemplar.timestamp, exemplar.timeMs);
      writeField(series, V2.series.exemplar, item);
    }
    writeField(series, V2.series.metadata, this.#metadata);
    writeField(this.#request, V2.request.series, series);
    this.#samples++;
    this.expect(0, 0);
  }

  /** Series and exemplars have their labels in the same field. */
  #labels(into: Writer, labels: readonly Label[]): void {
    const part = this.#part;
    part.clear();
    for (const each of labels) {
      if (each.nameRef === 0) {
        each.nameRef = this.#refOf(each.name);
        each.valueRef = this.#refOf(each.value);
      }
      part.uint32(each.nameRef);
      part.uint32(each.valueRef);
    }
    writeField(into, V2.series.refs, part);
  }

  #refOf(text: string): number {
    const key = mapKeyOf(text);
    let ref = this.#refs.get(key);
    if (ref === undefined) {
      this.#refs.set(key, (ref = this.#refs.size));
      this.#symbols.text(V2.request.symbol, text);
    }
    return ref;
  }
}

const NONE: readonly SeriesExemplar[] = [];

function writeField(into: Writer, tag: number, content: Writer): void {
  into.header(tag, content.length);
  into.copy(content, 0, content.length);
}

function writeInteger(into: Writer, tag: number, value: number): void {
  into.uint32(tag);
  into.int64(value);
}

function writeValue(into: Writer, tag: number, value: number, { isStale }: Moment): void {
  into.uint32(tag);
  if (isStale) into.fixed64(STALE_MARKER_HIGH, STALE_MARKER_LOW);
  else into.double(value);
}

function zigzag(value: number): number {
  return value < 0 ? -value * 2 - 1 : value * 2;
}
