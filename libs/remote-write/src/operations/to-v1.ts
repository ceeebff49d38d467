import { Int32List } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { type Cursor, textOf } from '../protobuf/cursor.ts';
import { HISTOGRAM, METRIC_TYPE, SAMPLE, V1, V2 } from '../protobuf/tags.ts';
import { varintLength } from '../protobuf/varint.ts';
import { Writer } from '../protobuf/writer.ts';
import { FLOAT } from '../wire/series-state.ts';
import { WalkError } from '../wire/walk-error.ts';
import { type Walker, walkOver } from '../wire/walker.ts';

/** Version 1.0 repeats labels in every series, so a small request could otherwise expand without bound. */
const DEFAULT_MAX_BYTES = 128 * 1024 * 1024;

export interface Transcoded {
  readonly ok: true;
  /** Uncompressed body, owned by the caller. It is empty if no series remain. */
  readonly body: Uint8Array;
  readonly series: number;
  readonly samples: number;
  readonly histograms: number;
  readonly exemplars: number;
  /** Histograms with custom buckets (schema −53), which 1.0 must not carry. */
  readonly droppedHistograms: number;
}

/**
 * Converts a 2.0 request to 1.0, which cannot carry start timestamps or custom-bucket histograms. Both are dropped,
 * the histograms are counted, and series that become empty are removed.
 *
 * @param maxBytes a larger result fails with `too-large`
 * @param wantsMetadata selects the families whose metadata is written, by default none
 */
export function toV1(
  dataV2: Uint8Array,
  maxBytes: number = DEFAULT_MAX_BYTES,
  wantsMetadata?: WantsMetadata,
): Transcoded | Failure {
  return walkOver('v2', dataV2, { clusterLabel: null, replicaLabel: null }, (walker) => {
    const transcoder = new Transcoder(walker, maxBytes);
    const metadata = wantsMetadata && new MetadataTranscoder(walker, wantsMetadata);
    while (walker.next()) {
      transcoder.addSeries();
      metadata?.add();
    }
    return transcoder.result(metadata?.out);
  });
}

class Transcoder {
  readonly #walker: Walker;
  readonly #out: Writer;
  readonly #message = new Writer();
  readonly #part = new Writer();
  readonly #refs = new Int32List();
  readonly #labels: LabelWriter;
  readonly #maxBytes: number;
  readonly #counts = { series: 0, samples: 0, histograms: 0, exemplars: 0, droppedHistograms: 0 };

  constructor(walker: Walker, maxBytes: number) {
    this.#walker = walker;
    this.#maxBytes = maxBytes;
    // Expanding the labels makes a request about five times larger.
    this.#out = new Writer(walker.cursor.data.length * 5 + 256);
    this.#labels = new LabelWriter(walker, maxBytes);
  }

  addSeries(): void {
    this.#message.clear();
    this.#refs.clear();
    for (let i = 0; i < this.#walker.length; i++) this.#refs.push(this.#walker.ref(i));
    this.#labels.write(this.#message, this.#refs);
    const labelsOnly = this.#message.length;
    this.#writeItems();
    if (this.#walker.series.exemplars > 0) this.#writeExemplars();
    if (this.#message.length === labelsOnly) return;
    this.#counts.series++;
    this.#out.field(V1.request.series, this.#message.view());
    requireBelow(this.#out.length, this.#maxBytes);
  }

  result(metadata: Writer | undefined): Transcoded {
    if (metadata !== undefined) this.#out.copy(metadata, 0, metadata.length);
    return { ok: true, body: this.#out.toBytes(), ...this.#counts };
  }

  #writeItems(): void {
    const { items } = this.#walker.series;
    for (let i = 0; i < items.length; i++) {
      if (items.kind(i) === FLOAT) this.#writeSample(items.valueAt(i), items.time(i));
      else this.#writeHistogram(items.from(i), items.to(i));
    }
  }

  /** Copies the value as two integers to preserve the stale marker's NaN bits. */
  #writeSample(valueAt: number, timestampMs: number): void {
    const { view } = this.#walker.cursor;
    const part = this.#part;
    part.clear();
    if (valueAt >= 0) {
      part.uint32(SAMPLE.value);
      part.fixed64(view.getInt32(valueAt + 4, true), view.getInt32(valueAt, true));
    }
    part.uint32(SAMPLE.timestamp);
    part.int64(timestampMs);
    this.#message.field(V1.series.sample, part.view());
    this.#counts.samples++;
  }

  #writeHistogram(from: number, to: number): void {
    const { cursor } = this.#walker;
    const resume = cursor.at;
    const part = this.#part;
    let custom = false;
    part.clear();
    cursor.at = from;
    cursor.tag();
    cursor.end();
    while (cursor.at < to) {
      const fieldFrom = cursor.at;
      const tag = cursor.tag();
      const valueFrom = cursor.at;
      cursor.skip(tag);
      if (tag === HISTOGRAM.schema) custom = cursor.data[valueFrom] === HISTOGRAM.customBuckets;
      if (tag !== HISTOGRAM.start) part.span(cursor.data, fieldFrom, cursor.at);
    }
    cursor.at = resume;
    if (custom) {
      this.#counts.droppedHistograms++;
      return;
    }
    this.#message.field(V1.series.histogram, part.view());
    this.#counts.histograms++;
  }

  #writeExemplars(): void {
    const { cursor, series } = this.#walker;
    const resume = cursor.at;
    cursor.at = series.bodyFrom;
    while (cursor.at < series.to) {
      const tag = cursor.tag();
      if (tag === V2.series.exemplar) this.#writeExemplar(cursor.end());
      else cursor.skip(tag);
    }
    cursor.at = resume;
  }

  #writeExemplar(to: number): void {
    const { cursor } = this.#walker;
    const part = this.#part;
    part.clear();
    this.#refs.clear();
    while (cursor.at < to) {
      const from = cursor.at;
      const tag = cursor.tag();
      if (tag === V2.exemplar.refs) {
        const end = cursor.end();
        while (cursor.at < end) this.#refs.push(cursor.uint32());
      } else if (tag === V2.exemplar.unpackedRef) this.#refs.push(cursor.uint32());
      else {
        cursor.skip(tag);
        part.span(cursor.data, from, cursor.at);
      }
    }
    this.#labels.write(part, this.#refs);
    this.#message.field(V1.series.exemplar, part.view());
    this.#counts.exemplars++;
  }
}

function requireBelow(length: number, maxBytes: number): void {
  if (length > maxBytes) throw new WalkError('too-large', `the request is larger than ${maxBytes} bytes as 1.0`);
}

/** Each value symbol caches its most recent name and the encoded label's start and end in the store. */
const STRIDE = 3;

/** Writes 1.0 labels. Each pair of symbols is encoded once and copied afterwards. */
class LabelWriter {
  readonly #walker: Walker;
  readonly #cache: Int32Array;
  readonly #store = new Writer();
  readonly #maxBytes: number;

  constructor(walker: Walker, maxBytes: number) {
    this.#walker = walker;
    this.#maxBytes = maxBytes;
    this.#cache = new Int32Array(walker.symbols * STRIDE).fill(-1);
  }

  /** Writes the non-empty labels as field 1, which holds labels in both series and exemplars. */
  write(out: Writer, refs: Int32List): void {
    const cache = this.#cache;
    for (let i = 0; i < refs.length; i += 2) {
      const name = refs.at(i);
      const at = refs.at(i + 1) * STRIDE;
      if (cache[at] !== name) this.#add(name, refs.at(i + 1));
      out.copy(this.#store, cache[at + 1] ?? 0, cache[at + 2] ?? 0);
      requireBelow(out.length, this.#maxBytes);
    }
  }

  #add(name: number, value: number): void {
    const store = this.#store;
    const at = value * STRIDE;
    this.#cache[at] = name;
    this.#cache[at + 1] = this.#cache[at + 2] = store.length;
    const nameLength = this.#walker.symbolTo(name) - this.#walker.symbolFrom(name);
    const valueLength = this.#walker.symbolTo(value) - this.#walker.symbolFrom(value);
    if (valueLength === 0) return;
    store.header(V1.series.label, 2 + varintLength(nameLength) + nameLength + varintLength(valueLength) + valueLength);
    this.#addText(V1.label.name, name);
    this.#addText(V1.label.value, value);
    this.#cache[at + 2] = store.length;
  }

  #addText(tag: number, symbol: number): void {
    const from = this.#walker.symbolFrom(symbol);
    const to = this.#walker.symbolTo(symbol);
    this.#store.header(tag, to - from);
    this.#store.span(this.#walker.cursor.data, from, to);
  }
}

/** Decides whether to write a metric family's metadata. It is called once per family and request. */
export type WantsMetadata = (family: string) => boolean;

const COMPOSED = new Set<number>([METRIC_TYPE.histogram, METRIC_TYPE.gaugeHistogram, METRIC_TYPE.summary]);
/** Many families can share one long help text, so the output is capped. A later request carries the rest. */
const MAX_METADATA_BYTES = 1_048_576;

/** Converts the per-series type, help and unit of 2.0 into the per-family metadata records of 1.0. */
class MetadataTranscoder {
  readonly out = new Writer();
  readonly #walker: Walker;
  readonly #wants: WantsMetadata;
  /** Symbol offsets of the metric names seen so far. */
  readonly #names = new Set<number>();
  readonly #families = new Set<string>();

  constructor(walker: Walker, wants: WantsMetadata) {
    this.#walker = walker;
    this.#wants = wants;
  }

  /** Adds the metadata of the walker's current series. */
  add(): void {
    const { series, texts } = this.#walker;
    if (this.#names.has(series.metricFrom) || this.out.length > MAX_METADATA_BYTES) return;
    this.#names.add(series.metricFrom);
    const { [V2.metadata.type]: type = 0, [V2.metadata.help]: help = 0, [V2.metadata.unit]: unit = 0 } = this.#fields();
    if (type + help + unit > 0) this.#write(textOf(texts, series.metricFrom, series.metricTo), { type, help, unit });
  }

  #write(name: string, { type, help, unit }: Readonly<Record<'type' | 'help' | 'unit', number>>): void {
    const family = COMPOSED.has(type) ? name.replace(/_(?:bucket|g?sum|g?count)$/u, '') : name;
    if (this.#families.has(family)) return;
    this.#families.add(family);
    if (!this.#wants(family)) return;
    const walker = this.#walker;
    const symbol = (ref: number): Uint8Array =>
      walker.cursor.data.subarray(walker.symbolFrom(ref), walker.symbolTo(ref));
    const record = new Writer();
    record.uint32(V1.metadata.type);
    record.uint32(type > METRIC_TYPE.stateSet ? METRIC_TYPE.unspecified : type);
    record.field(V1.metadata.family, Buffer.from(family));
    record.field(V1.metadata.help, symbol(help));
    record.field(V1.metadata.unit, symbol(unit));
    this.out.field(V1.request.metadata, record.view());
  }

  /** Returns the varint fields of the series' metadata, keyed by tag. */
  #fields(): Record<number, number> {
    const { cursor, series } = this.#walker;
    const resume = cursor.at;
    const fields: Record<number, number> = {};
    for (cursor.at = series.bodyFrom; cursor.at < series.to;) {
      const tag = cursor.tag();
      if (tag === V2.series.metadata) readNumbers(cursor, fields);
      else cursor.skip(tag);
    }
    cursor.at = resume;
    return fields;
  }
}

function readNumbers(cursor: Cursor, into: Record<number, number>): void {
  for (const to = cursor.end(); cursor.at < to;) {
    const tag = cursor.tag();
    if ((tag & 7) === 0) into[tag] = cursor.uint32();
    else cursor.skip(tag);
  }
}
