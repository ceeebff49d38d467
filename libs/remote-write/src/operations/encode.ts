import type { HistogramMessage } from '@tandem/prometheus/histogram';
import {
  compareText,
  type Label,
  LabelBlock,
  type LabelFormat,
  setVarint,
  varintSize,
  STALE_MARKER_HIGH,
  STALE_MARKER_LOW,
} from '@tandem/prometheus/series';

import { writeHistogram } from '../protobuf/histogram-message.ts';
import { SAMPLE, V1, V2 } from '../protobuf/tags.ts';
import { Writer } from '../protobuf/writer.ts';
import type { Protocol } from '../protocol.ts';
import { compress } from '../snappy/snappy.ts';

export interface SampleInput {
  readonly value: number;
  /** Unix ms, a safe integer. */
  readonly timestampMs: number;
  /** Sends the stale marker instead of the value. */
  readonly stale?: boolean;
}

/** A native histogram with float counts. */
export interface HistogramInput {
  readonly message: HistogramMessage;
  /** Unix ms, a safe integer. */
  readonly timestampMs: number;
}

/** Labels may be in any order. Samples and histograms must be oldest first. */
export interface SeriesInput {
  readonly labels: readonly Label[];
  readonly samples: readonly SampleInput[];
  readonly histograms?: readonly HistogramInput[];
}

/** Encodes an uncompressed request body, with labels sorted by name. */
export function encode(protocol: Protocol, series: readonly SeriesInput[]): Uint8Array {
  return protocol === 'v1' ? encodeV1(series, new Writer(series.length * SERIES_BYTES)).toBytes() : encodeV2(series);
}

/** A buffer that has grown beyond this is not used again. */
const MAX_KEPT_BYTES = 2 * 1_048_576;
let reused = new Writer();

/** Encodes and compresses a body of version 1.0, and leaves no other buffer for the garbage collector. */
export function encodeCompressed(series: readonly SeriesInput[]): Uint8Array {
  reused.clear();
  const body = compress(encodeV1(series, reused).view());
  if (reused.length > MAX_KEPT_BYTES) reused = new Writer();
  return body;
}

/** The size of a typical series, from which the buffer starts. */
const SERIES_BYTES = 320;

function fieldSize(contentBytes: number): number {
  return 1 + varintSize(contentBytes) + contentBytes;
}

function setHeader(view: DataView, at: number, tag: number, contentBytes: number): number {
  view.setUint8(at, tag);
  return setVarint(view, at + 1, contentBytes);
}

const V1_LABEL: LabelFormat = {
  sizeOf: ({ nameUtf8, valueUtf8 }) => fieldSize(fieldSize(nameUtf8.byteLength) + fieldSize(valueUtf8.byteLength)),
  write: ({ nameUtf8: name, valueUtf8: value }, view, from) => {
    const start = setHeader(view, from, V1.series.label, fieldSize(name.byteLength) + fieldSize(value.byteLength));
    const middle = name.copyTo(view, setHeader(view, start, V1.label.name, name.byteLength));
    value.copyTo(view, setHeader(view, middle, V1.label.value, value.byteLength));
  },
};

function encodeV1(series: readonly SeriesInput[], request: Writer): Writer {
  const block = new LabelBlock(V1_LABEL);
  const points = new Writer();
  const part = new Writer();
  let previous: readonly Label[] = [];
  for (const { labels, samples, histograms } of series) {
    points.clear();
    for (const sample of samples) {
      writeSample(part, sample);
      points.header(V1.series.sample, part.length);
      points.copy(part, 0, part.length);
    }
    for (const histogram of histograms ?? []) points.field(V1.series.histogram, histogramBytes(part, histogram));
    previous = hasSameNames(labels, previous) ? labels : sorted(labels);
    const encoded = block.encode(previous);
    request.header(V1.request.series, encoded.length + points.length);
    request.raw(encoded);
    request.copy(points, 0, points.length);
  }
  return request;
}

function encodeV2(series: readonly SeriesInput[]): Uint8Array {
  const symbols = new Map([['', 0]]);
  const messages = new Writer();
  const message = new Writer();
  const part = new Writer();
  for (const { labels, samples, histograms } of series) {
    message.clear();
    part.clear();
    for (const { name, value } of sorted(labels)) {
      part.uint32(intern(symbols, name));
      part.uint32(intern(symbols, value));
    }
    message.field(V2.series.refs, part.view());
    for (const sample of samples) message.field(V2.series.sample, sampleBytes(part, sample));
    for (const histogram of histograms ?? []) message.field(V2.series.histogram, histogramBytes(part, histogram));
    messages.field(V2.request.series, message.view());
  }
  const request = new Writer();
  for (const symbol of symbols.keys()) request.text(V2.request.symbol, symbol);
  request.span(messages.view(), 0, messages.length);
  return request.toBytes();
}

function intern(symbols: Map<string, number>, text: string): number {
  const known = symbols.get(text);
  if (known !== undefined) return known;
  symbols.set(text, symbols.size);
  return symbols.size - 1;
}

/** Encodes a sample and returns a view of `part`. */
export function sampleBytes(part: Writer, sample: SampleInput): Uint8Array {
  writeSample(part, sample);
  return part.view();
}

function writeSample(part: Writer, sample: SampleInput): void {
  part.clear();
  part.uint32(SAMPLE.value);
  if (sample.stale === true) part.fixed64(STALE_MARKER_HIGH, STALE_MARKER_LOW);
  else part.double(sample.value);
  part.uint32(SAMPLE.timestamp);
  part.int64(sample.timestampMs);
}

function histogramBytes(part: Writer, { message, timestampMs }: HistogramInput): Uint8Array {
  part.clear();
  writeHistogram(part, new Writer(), message, timestampMs);
  return part.view();
}

function hasSameNames(a: readonly Label[], b: readonly Label[]): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at] && a[at]?.name !== b[at]?.name) return false;
  return true;
}

/** Sorts by the code points of the names, as Prometheus does. */
function sorted(labels: readonly Label[]): readonly Label[] {
  return labels.toSorted((a, b) => compareText(a.name, b.name));
}
