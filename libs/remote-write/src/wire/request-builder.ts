import { V1, V2 } from '../protobuf/tags.ts';
import { Writer } from '../protobuf/writer.ts';
import type { LabelSpan } from './series-state.ts';
import type { Walker } from './walker.ts';

/** The index of one of a series' labels, or a new label with one character per UTF-8 byte. */
export type LabelSource = number | { readonly name: string; readonly value: string };

/** Builds a request from series of another request. */
export interface RequestBuilder {
  /**
   * Adds the walker's current series.
   *
   * @param order the labels to write, by default all in their original order
   * @param fields encoded fields to write after these labels, in place of all others that the series has
   */
  add(order?: readonly LabelSource[], fields?: Uint8Array): void;
  /** The bytes added so far. */
  readonly length: number;
  /** The caller owns the result. */
  build(): Uint8Array;
}

/** Creates a builder for the walker's protocol. */
export function builderFor(walker: Walker): RequestBuilder {
  return walker.protocol === 'v2' ? new BuilderV2(walker) : new BuilderV1(walker);
}

/**
 * Copies the 1.0 metadata records seen so far. `from` and `to` index the walker's list, with two entries per record.
 */
export function copyMetadata({ metadata, cursor }: Walker, from = 0, to = metadata.length): Uint8Array {
  const out = new Writer();
  for (let i = from; i < to; i += 2) out.span(cursor.data, metadata.at(i), metadata.at(i + 1));
  return out.toBytes();
}

/** Finishes a request, with 1.0 metadata records after its series. */
export function buildWithMetadata(builder: RequestBuilder, metadata: Uint8Array): Uint8Array {
  return metadata.length === 0 ? builder.build() : Buffer.concat([builder.build(), metadata]);
}

/** A 1.0 series is self-contained, so its bytes can be copied. */
class BuilderV1 implements RequestBuilder {
  readonly #walker: Walker;
  readonly #out = new Writer();
  readonly #message = new Writer();
  readonly #part = new Writer();
  readonly #label: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };

  constructor(walker: Walker) {
    this.#walker = walker;
  }

  add(order?: readonly LabelSource[], fields?: Uint8Array): void {
    const { series, cursor } = this.#walker;
    if (order === undefined) {
      this.#out.span(cursor.data, series.from, series.to);
      return;
    }
    this.#message.clear();
    this.#writeLabels(order);
    if (fields === undefined) this.#copyFields();
    else this.#message.raw(fields);
    this.#out.field(V1.request.series, this.#message.view());
  }

  /** Copies neighbouring labels in one piece if the sender encoded them in the usual way. */
  #writeLabels(order: readonly LabelSource[]): void {
    const { data } = this.#walker.cursor;
    const label = this.#label;
    let from = 0;
    let to = 0;
    for (const source of order) {
      if (typeof source === 'number') this.#walker.readLabel(source, label);
      const start = typeof source === 'number' ? standardStart(data, label) : -1;
      if (start !== to) {
        this.#message.span(data, from, to);
        from = to = Math.max(0, start);
      }
      if (start >= 0) to = label.valueTo;
      else this.#encodeLabel(source);
    }
    this.#message.span(data, from, to);
  }

  /** A label of the series must have been read into `#label`. */
  #encodeLabel(source: LabelSource): void {
    const part = this.#part;
    part.clear();
    if (typeof source === 'number') {
      const { data } = this.#walker.cursor;
      const { nameFrom, nameTo, valueFrom, valueTo } = this.#label;
      part.field(V1.label.name, data.subarray(nameFrom, nameTo));
      part.field(V1.label.value, data.subarray(valueFrom, valueTo));
    } else {
      part.byteString(V1.label.name, source.name);
      part.byteString(V1.label.value, source.value);
    }
    this.#message.header(V1.series.label, part.length);
    this.#message.copy(part, 0, part.length);
  }

  /** Copies all fields except labels. */
  #copyFields(): void {
    const { cursor, series } = this.#walker;
    const resume = cursor.at;
    cursor.at = series.bodyFrom;
    while (cursor.at < series.to) {
      const from = cursor.at;
      const tag = cursor.tag();
      if (tag === V1.series.exemplar) this.#copyExemplar(cursor.end());
      else {
        cursor.skip(tag);
        if (tag !== V1.series.label) this.#message.span(cursor.data, from, cursor.at);
      }
    }
    cursor.at = resume;
  }

  /** Copies an exemplar without its empty labels. */
  #copyExemplar(to: number): void {
    const { cursor } = this.#walker;
    this.#part.clear();
    while (cursor.at < to) {
      const from = cursor.at;
      const tag = cursor.tag();
      if (tag !== V1.series.label) cursor.skip(tag);
      else if (!this.#hasValue(cursor.end())) continue;
      this.#part.span(cursor.data, from, cursor.at);
    }
    this.#message.field(V1.series.exemplar, this.#part.view());
  }

  #hasValue(labelTo: number): boolean {
    const { cursor } = this.#walker;
    let hasValue = false;
    while (cursor.at < labelTo) {
      const tag = cursor.tag();
      if (tag === V1.label.value) {
        const valueTo = cursor.end();
        hasValue = valueTo > cursor.at;
        cursor.at = valueTo;
      } else cursor.skip(tag);
    }
    return hasValue;
  }

  get length(): number {
    return this.#out.length;
  }

  build(): Uint8Array {
    return this.#out.toBytes();
  }
}

/** Returns where a short 1.0 label's field begins, or -1 unless it has exactly the bytes that encoding would give. */
function standardStart(data: Uint8Array, { nameFrom, nameTo, valueFrom, valueTo }: LabelSpan): number {
  const length = valueTo - nameFrom + 2;
  const isStandard =
    valueFrom === nameTo + 2 &&
    length < 0x80 &&
    data[nameFrom - 4] === V1.series.label &&
    data[nameFrom - 3] === length &&
    data[nameFrom - 2] === V1.label.name &&
    data[nameFrom - 1] === nameTo - nameFrom &&
    data[nameTo] === V1.label.value &&
    data[nameTo + 1] === valueTo - valueFrom;
  return isStandard ? nameFrom - 4 : -1;
}

/** Builds a new symbol table of only the used symbols and remaps all references. */
class BuilderV2 implements RequestBuilder {
  readonly #walker: Walker;
  readonly #symbols: SymbolSelection;
  readonly #out = new Writer();
  readonly #message = new Writer();
  readonly #part = new Writer();
  readonly #refs = new Writer();

  constructor(walker: Walker) {
    this.#walker = walker;
    this.#symbols = new SymbolSelection(walker);
  }

  add(order?: readonly LabelSource[], fields?: Uint8Array): void {
    this.#message.clear();
    this.#refs.clear();
    for (let i = 0; i < (order?.length ?? this.#walker.labelCount()); i++) {
      const source = order?.[i] ?? i;
      if (typeof source === 'number') {
        this.#refs.uint32(this.#symbols.map(this.#walker.ref(source * 2)));
        this.#refs.uint32(this.#symbols.map(this.#walker.ref(source * 2 + 1)));
      } else {
        this.#refs.uint32(this.#symbols.intern(source.name));
        this.#refs.uint32(this.#symbols.intern(source.value));
      }
    }
    if (this.#refs.length > 0) this.#message.field(V2.series.refs, this.#refs.view());
    if (fields === undefined) this.#copyFields();
    else this.#message.raw(fields);
    this.#out.field(V2.request.series, this.#message.view());
  }

  get length(): number {
    return this.#symbols.length + this.#out.length;
  }

  build(): Uint8Array {
    const request = new Writer();
    this.#symbols.writeTo(request);
    request.span(this.#out.view(), 0, this.#out.length);
    return request.toBytes();
  }

  /** Copies all fields except labels. The walker has already validated them. */
  #copyFields(): void {
    const { cursor, series } = this.#walker;
    const resume = cursor.at;
    cursor.at = series.bodyFrom;
    while (cursor.at < series.to) {
      const from = cursor.at;
      const tag = cursor.tag();
      if (tag === V2.series.exemplar) this.#copyExemplar(cursor.end());
      else if (tag === V2.series.metadata) this.#copyMetadata(cursor.end());
      else {
        cursor.skip(tag);
        const isRef = tag === V2.series.refs || tag === V2.series.unpackedRef;
        if (!isRef) this.#message.span(cursor.data, from, cursor.at);
      }
    }
    cursor.at = resume;
  }

  #copyExemplar(to: number): void {
    const { cursor } = this.#walker;
    this.#part.clear();
    this.#refs.clear();
    while (cursor.at < to) {
      const from = cursor.at;
      const tag = cursor.tag();
      if (tag === V2.exemplar.refs) {
        const end = cursor.end();
        while (cursor.at < end) this.#refs.uint32(this.#symbols.map(cursor.uint32()));
      } else if (tag === V2.exemplar.unpackedRef) this.#refs.uint32(this.#symbols.map(cursor.uint32()));
      else {
        cursor.skip(tag);
        this.#part.span(cursor.data, from, cursor.at);
      }
    }
    if (this.#refs.length > 0) this.#part.field(V2.exemplar.refs, this.#refs.view());
    this.#message.field(V2.series.exemplar, this.#part.view());
  }

  #copyMetadata(to: number): void {
    const { cursor } = this.#walker;
    this.#part.clear();
    while (cursor.at < to) {
      const from = cursor.at;
      const tag = cursor.tag();
      if (tag === V2.metadata.help || tag === V2.metadata.unit) {
        this.#part.uint32(tag);
        this.#part.uint32(this.#symbols.map(cursor.uint32()));
      } else {
        cursor.skip(tag);
        this.#part.span(cursor.data, from, cursor.at);
      }
    }
    this.#message.field(V2.series.metadata, this.#part.view());
  }
}

/** Builds a 2.0 symbol table of only the used symbols, numbered by first use. */
class SymbolSelection {
  readonly #walker: Walker;
  /** Old symbol numbers by their bytes. New texts get negative numbers. */
  #byText: Map<string, number> | undefined;
  /** Maps old symbol numbers to new ones. */
  readonly #mapped = new Map([[0, 0]]);
  readonly #out = new Writer();

  constructor(walker: Walker) {
    this.#walker = walker;
    this.#out.header(V2.request.symbol, 0);
  }

  /** Returns a symbol's new number, adding it to the table if necessary. */
  map(symbol: number): number {
    const known = this.#mapped.get(symbol);
    if (known !== undefined) return known;
    const next = this.#mapped.size;
    this.#mapped.set(symbol, next);
    const from = this.#walker.symbolFrom(symbol);
    const to = this.#walker.symbolTo(symbol);
    this.#out.header(V2.request.symbol, to - from);
    this.#out.span(this.#walker.cursor.data, from, to);
    return next;
  }

  /** Like {@link map} for a text that the old table may lack, with one character per UTF-8 byte. */
  intern(bytes: string): number {
    this.#byText ??= symbolsByText(this.#walker);
    const old = this.#byText.get(bytes);
    if (old !== undefined) return this.map(old);
    const next = this.#mapped.size;
    this.#byText.set(bytes, -next);
    this.#mapped.set(-next, next);
    this.#out.byteString(V2.request.symbol, bytes);
    return next;
  }

  get length(): number {
    return this.#out.length;
  }

  writeTo(request: Writer): void {
    request.span(this.#out.view(), 0, this.#out.length);
  }
}

/** V8 hashes a longer text by its length alone, so thousands of them would make a map quadratic. */
const MAX_HASHED_LENGTH = 16_383;

function symbolsByText(walker: Walker): Map<string, number> {
  const { data } = walker.cursor;
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length).toString('latin1');
  const symbols = new Map<string, number>();
  for (let symbol = 1; symbol < walker.symbols; symbol++) {
    const text = bytes.slice(walker.symbolFrom(symbol), walker.symbolTo(symbol));
    if (text.length <= MAX_HASHED_LENGTH) symbols.set(text, symbol);
  }
  return symbols;
}
