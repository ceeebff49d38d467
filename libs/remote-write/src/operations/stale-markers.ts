import type { Failure } from '../problem.ts';
import { V1, V2 } from '../protobuf/tags.ts';
import { Writer } from '../protobuf/writer.ts';
import type { Protocol } from '../protocol.ts';
import { SymbolSelection } from '../wire/request-builder.ts';
import type { LabelSpan } from '../wire/series-state.ts';
import { WalkError } from '../wire/walk-error.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import { sampleBytes } from './encode.ts';

export interface StaleMarkersOptions {
  /** Label to exclude from markers and fingerprints, or `null` for none. */
  readonly replicaLabel: string | null;
  /**
   * Returns the timestamp of a series' marker in Unix ms, or `undefined` for no marker. It is called once per series
   * in request order, with the signed halves of the fingerprint.
   */
  readonly markerOf: (high: number, low: number) => number | undefined;
}

export type StaleMarkersResult =
  | {
      readonly ok: true;
      /** Uncompressed body, owned by the caller. It is empty if there are no markers. */
      readonly body: Uint8Array;
      readonly markers: number;
      /** Oldest marker, Unix ms; `undefined` when there is none. */
      readonly minTimestampMs: number | undefined;
      /** Newest marker, Unix ms; `undefined` when there is none. */
      readonly maxTimestampMs: number | undefined;
    }
  | Failure;

/**
 * Builds a request in the same protocol with one stale marker for each selected series. A float marker also ends a
 * native histogram series. The replica label, metadata, exemplars and unused symbols are omitted, and `data` is not
 * modified.
 *
 * It fails with `invalid-timestamp` if a marker's timestamp is not a safe integer.
 */
export function staleMarkers(protocol: Protocol, data: Uint8Array, options: StaleMarkersOptions): StaleMarkersResult {
  const { replicaLabel, markerOf } = options;
  return walkOver(protocol, data, { clusterLabel: null, replicaLabel, fingerprints: true }, (walker) => {
    const builder = new MarkerBuilder(walker);
    while (walker.next()) {
      const timestampMs = markerOf(walker.series.high, walker.series.low);
      if (timestampMs !== undefined) builder.add(timestampMs);
    }
    return builder.result();
  });
}

class MarkerBuilder {
  readonly #labels: LabelsWriter;
  readonly #seriesTag: number;
  readonly #out = new Writer();
  readonly #message = new Writer();
  readonly #part = new Writer();
  #markers = 0;
  #min = Infinity;
  #max = -Infinity;

  constructor(walker: Walker) {
    const isV2 = walker.protocol === 'v2';
    this.#labels = isV2 ? new LabelsWriterV2(walker) : new LabelsWriterV1(walker);
    this.#seriesTag = isV2 ? V2.request.series : V1.request.series;
  }

  /** Adds a marker for the current series. */
  add(timestampMs: number): void {
    if (!Number.isSafeInteger(timestampMs)) {
      throw new WalkError('invalid-timestamp', `a stale marker's time, ${timestampMs}, is not a whole number of ms`);
    }
    const message = this.#message;
    message.clear();
    this.#labels.write(message);
    // Samples have the same field number and encoding in both protocols.
    message.field(V1.series.sample, sampleBytes(this.#part, { value: NaN, timestampMs, stale: true }));
    this.#out.field(this.#seriesTag, message.view());
    this.#markers++;
    this.#min = Math.min(this.#min, timestampMs);
    this.#max = Math.max(this.#max, timestampMs);
  }

  result(): StaleMarkersResult {
    const hasMarkers = this.#markers > 0;
    return {
      ok: true,
      body: hasMarkers ? this.#body() : new Uint8Array(0),
      markers: this.#markers,
      minTimestampMs: hasMarkers ? this.#min : undefined,
      maxTimestampMs: hasMarkers ? this.#max : undefined,
    };
  }

  #body(): Uint8Array {
    const request = new Writer();
    this.#labels.writeSymbols(request);
    request.span(this.#out.view(), 0, this.#out.length);
    return request.toBytes();
  }
}

/** Writes the current series' labels, except the replica label. */
interface LabelsWriter {
  write(message: Writer): void;
  /** Writes the symbol table. Call it after the last series. */
  writeSymbols(request: Writer): void;
}

class LabelsWriterV1 implements LabelsWriter {
  readonly #walker: Walker;
  readonly #part = new Writer();
  readonly #span: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };

  constructor(walker: Walker) {
    this.#walker = walker;
  }

  write(message: Writer): void {
    const count = this.#walker.labelCount();
    for (let i = 0; i < count; i++) {
      if (!this.#walker.isReplica(i)) message.field(V1.series.label, this.#label(i));
    }
  }

  writeSymbols(): void {
    // Version 1.0 has no symbol table.
  }

  #label(index: number): Uint8Array {
    const { cursor } = this.#walker;
    const part = this.#part;
    const span = this.#span;
    this.#walker.readLabel(index, span);
    part.clear();
    part.header(V1.label.name, span.nameTo - span.nameFrom);
    part.span(cursor.data, span.nameFrom, span.nameTo);
    part.header(V1.label.value, span.valueTo - span.valueFrom);
    part.span(cursor.data, span.valueFrom, span.valueTo);
    return part.view();
  }
}

class LabelsWriterV2 implements LabelsWriter {
  readonly #walker: Walker;
  readonly #symbols: SymbolSelection;
  readonly #refs = new Writer();

  constructor(walker: Walker) {
    this.#walker = walker;
    this.#symbols = new SymbolSelection(walker);
  }

  write(message: Writer): void {
    const walker = this.#walker;
    const out = this.#refs;
    out.clear();
    for (let i = 0; i < walker.length; i += 2) {
      if (walker.isReplica(i / 2)) continue;
      out.uint32(this.#symbols.map(walker.ref(i)));
      out.uint32(this.#symbols.map(walker.ref(i + 1)));
    }
    if (out.length > 0) message.field(V2.series.refs, out.view());
  }

  writeSymbols(request: Writer): void {
    this.#symbols.writeTo(request);
  }
}
