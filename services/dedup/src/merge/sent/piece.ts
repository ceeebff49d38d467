import { entryOf } from '@tandem/runtime/maps';

import type { BodySamples } from '../../output/body-samples.ts';
import { scrapeTimeMs } from '../../output/emitted-targets.ts';
import type { Listed } from './listed.ts';

/** A sample takes its value and at most a row. With a timestamp of its own, it also takes that and a place in a cohort. */
const SAMPLE_BYTES = 12;
const OWN_TIME_BYTES = 16;
/** The objects around the samples of a piece. */
const PIECE_BYTES = 400;

/** Neighbouring samples in a body. */
export interface Run {
  readonly from: number;
  readonly count: number;
}

/** Where the samples of one target lie in one record. */
export interface Place {
  readonly sent: Listed;
  readonly key: number;
  readonly runs: Run[];
  /** The memory that they take once they are decoded. */
  bytes: number;
}

/** Returns the places of some targets in a record. Its headers are enough for that. */
export function placesIn(sent: Listed, isWanted: (key: number) => boolean): readonly Place[] {
  const { keys, counts } = sent.runs;
  let places: Map<number, Place> | undefined;
  for (let run = 0, from = 0; run < keys.length; from += counts[run++] ?? 0) {
    const key = keys[run] ?? 0;
    if (!isWanted(key)) continue;
    const count = counts[run] ?? 0;
    const place = entryOf((places ??= new Map<number, Place>()), key, (): Place => ({
      sent,
      key,
      runs: [],
      bytes: PIECE_BYTES,
    }));
    place.runs.push({ from, count });
    place.bytes += count * (SAMPLE_BYTES + (sent.scrapes[run] === undefined ? OWN_TIME_BYTES : 0));
  }
  return places === undefined ? [] : [...places.values()];
}

/**
 * The samples of one target in one record, with the rows of their series. They usually have one timestamp and
 * neighbouring rows, and then only their values are kept.
 */
export class Piece {
  readonly sent: Listed;
  readonly key: number;
  readonly bytes: number;
  readonly length: number;
  readonly lowestRow: number;
  readonly highestRow: number;
  readonly #values: Float64Array;
  /** Each of these lists is absent if the first sample tells about all. */
  readonly #positions: Int32Array | undefined;
  readonly #rows: Int32Array | undefined;
  readonly #timestampsMs: Float64Array | undefined;
  readonly #markers: Uint8Array | undefined;
  readonly #firstPosition: number;
  readonly #firstMs: number;
  readonly #isFirstStale: boolean;

  /** @param rows the row of each sample of the body, as far as it belongs to the place */
  constructor({ sent, key, runs, bytes }: Place, body: BodySamples, rows: Int32Array) {
    const first = runs[0]?.from ?? 0;
    const length = runs.reduce((sum, { count }) => sum + count, 0);
    this.sent = sent;
    this.key = key;
    this.bytes = bytes;
    this.length = length;
    this.#firstPosition = first;
    this.#firstMs = body.timestampMs(first);
    this.#isFirstStale = body.isStale(first);
    this.#positions = runs.length > 1 ? positionsOf(runs, length) : undefined;
    this.#values = new Float64Array(length);
    const firstRow = rows[first] ?? 0;
    let lowestRow = firstRow;
    let highestRow = firstRow;
    let hasNeighbouringRows = true;
    let hasOneTimestamp = true;
    let hasOneKind = true;
    for (let at = 0; at < length; at++) {
      const position = this.position(at);
      const row = rows[position] ?? 0;
      this.#values[at] = body.value(position);
      lowestRow = Math.min(lowestRow, row);
      highestRow = Math.max(highestRow, row);
      hasNeighbouringRows &&= row === firstRow + at;
      hasOneTimestamp &&= body.timestampMs(position) === this.#firstMs;
      hasOneKind &&= body.isStale(position) === this.#isFirstStale;
    }
    this.lowestRow = lowestRow;
    this.highestRow = highestRow;
    if (!hasNeighbouringRows) this.#rows = this.#filled(new Int32Array(length), (position) => rows[position] ?? 0);
    if (!hasOneTimestamp)
      this.#timestampsMs = this.#filled(new Float64Array(length), (position) => body.timestampMs(position));
    if (!hasOneKind) this.#markers = this.#filled(new Uint8Array(length), (position) => Number(body.isStale(position)));
  }

  /** Whether its samples have one timestamp, and are all stale markers or none. */
  get isUniform(): boolean {
    return this.#timestampsMs === undefined && this.#markers === undefined;
  }

  get hasMarkers(): boolean {
    return this.#isFirstStale || this.#markers !== undefined;
  }

  /** Returns a sample's index in the body. */
  position(at: number): number {
    return this.#positions === undefined ? this.#firstPosition + at : (this.#positions[at] ?? 0);
  }

  row(at: number): number {
    return this.#rows === undefined ? this.lowestRow + at : (this.#rows[at] ?? 0);
  }

  timestampMs(at: number): number {
    return this.#timestampsMs === undefined ? this.#firstMs : (this.#timestampsMs[at] ?? 0);
  }

  /** Returns the time of the sample's scrape. It is not its timestamp if that is far ahead. */
  timeMs(at: number): number {
    return scrapeTimeMs(this.timestampMs(at), this.sent.receivedAtMs);
  }

  value(at: number): number {
    return this.#values[at] ?? 0;
  }

  isStale(at: number): boolean {
    return this.#markers === undefined ? this.#isFirstStale : this.#markers[at] === 1;
  }

  #filled<List extends Int32Array | Float64Array | Uint8Array>(
    list: List,
    valueAt: (position: number) => number,
  ): List {
    for (let at = 0; at < this.length; at++) list[at] = valueAt(this.position(at));
    return list;
  }
}

function positionsOf(runs: readonly Run[], length: number): Int32Array {
  const positions = new Int32Array(length);
  let at = 0;
  for (const { from, count } of runs)
    for (let position = from; position < from + count; position++) positions[at++] = position;
  return positions;
}
