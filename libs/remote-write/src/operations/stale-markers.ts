import type { Failure } from '../problem.ts';
import { V1 } from '../protobuf/tags.ts';
import { Writer } from '../protobuf/writer.ts';
import type { Protocol } from '../protocol.ts';
import { builderFor, type RequestBuilder } from '../wire/request-builder.ts';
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
    const builder = builderFor(walker);
    const writer = new MarkerWriter(walker, builder);
    let markers = 0;
    let minTimestampMs: number | undefined;
    let maxTimestampMs: number | undefined;
    while (walker.next()) {
      const timestampMs = markerOf(walker.series.high, walker.series.low);
      if (timestampMs === undefined) continue;
      writer.add(timestampMs);
      markers++;
      minTimestampMs = Math.min(minTimestampMs ?? Infinity, timestampMs);
      maxTimestampMs = Math.max(maxTimestampMs ?? -Infinity, timestampMs);
    }
    const body = markers > 0 ? builder.build() : new Uint8Array(0);
    return { ok: true, body, markers, minTimestampMs, maxTimestampMs };
  });
}

/** Copies the labels of a walker's series into a builder's request, with a stale marker as the only sample. */
export class MarkerWriter {
  readonly #walker: Walker;
  readonly #builder: RequestBuilder;
  readonly #part = new Writer();
  readonly #sample = new Writer();

  constructor(walker: Walker, builder: RequestBuilder) {
    this.#walker = walker;
    this.#builder = builder;
  }

  /** Adds a marker for the walker's current series, at a time in Unix ms. */
  add(timestampMs: number): void {
    if (!Number.isSafeInteger(timestampMs)) {
      throw new WalkError('invalid-timestamp', `a stale marker's time, ${timestampMs}, is not a whole number of ms`);
    }
    this.#sample.clear();
    // Remote write 1.0 and 2.0 encode a sample alike, so the field number of 1.0 serves for both.
    this.#sample.field(V1.series.sample, sampleBytes(this.#part, { value: NaN, timestampMs, stale: true }));
    this.#builder.add(labelsWithoutReplica(this.#walker), this.#sample.view());
  }
}

function labelsWithoutReplica(walker: Walker): readonly number[] {
  const indexes: number[] = [];
  for (let index = 0; index < walker.labelCount(); index++) if (!walker.isReplica(index)) indexes.push(index);
  return indexes;
}
