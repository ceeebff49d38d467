import { V1, V2 } from '../protobuf/tags.ts';
import { Writer } from '../protobuf/writer.ts';
import type { Walker } from './walker.ts';

/** Builds a request from series of another request. */
export interface RequestBuilder {
  /**
   * Adds the walker's current series.
   *
   * @param order indexes of the labels to write, by default all in their original order
   */
  add(order?: readonly number[]): void;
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

/** A 1.0 series is self-contained, so its bytes can be copied. */
class BuilderV1 implements RequestBuilder {
  readonly #walker: Walker;
  readonly #out = new Writer();
  readonly #message = new Writer();
  readonly #part = new Writer();

  constructor(walker: Walker) {
    this.#walker = walker;
  }

  add(order?: readonly number[]): void {
    const { series, cursor } = this.#walker;
    if (order === undefined) {
      this.#out.span(cursor.data, series.from, series.to);
      return;
    }
    this.#message.clear();
    for (const index of order) this.#writeLabel(index);
    this.#copyFields();
    this.#out.field(V1.request.series, this.#message.view());
  }

  #writeLabel(index: number): void {
    const label = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
    this.#walker.readLabel(index, label);
    const { data } = this.#walker.cursor;
    this.#part.clear();
    this.#part.field(V1.label.name, data.subarray(label.nameFrom, label.nameTo));
    this.#part.field(V1.label.value, data.subarray(label.valueFrom, label.valueTo));
    this.#message.field(V1.series.label, this.#part.view());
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

  build(): Uint8Array {
    return this.#out.toBytes();
  }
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

  add(order?: readonly number[]): void {
    this.#message.clear();
    this.#refs.clear();
    for (let i = 0; i < (order?.length ?? this.#walker.labelCount()); i++) {
      const index = order?.[i] ?? i;
      this.#refs.uint32(this.#symbols.map(this.#walker.ref(index * 2)));
      this.#refs.uint32(this.#symbols.map(this.#walker.ref(index * 2 + 1)));
    }
    if (this.#refs.length > 0) this.#message.field(V2.series.refs, this.#refs.view());
    this.#copyFields();
    this.#out.field(V2.request.series, this.#message.view());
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
export class SymbolSelection {
  readonly #walker: Walker;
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

  writeTo(request: Writer): void {
    request.span(this.#out.view(), 0, this.#out.length);
  }
}
