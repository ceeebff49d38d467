import { entryOf } from '@tandem/runtime/maps';

import { scrapeTimeMs } from '../../output/emitted-targets.ts';
import { type Decoded, type Run, SAMPLE_BYTES } from './decoded.ts';
import type { Listed } from './listed.ts';

/** A sample with a timestamp of its own also takes that, and a place in a cohort. */
const OWN_TIME_BYTES = 16;
/** The objects around the samples of a piece. */
const PIECE_BYTES = 600;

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
    const timestampMs = sent.scrapeOf(run)?.timestampMs;
    place.runs.push({ from, count, timestampMs });
    place.bytes += count * (SAMPLE_BYTES + (timestampMs === undefined ? OWN_TIME_BYTES : 0));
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
  readonly highestRow: number;
  readonly #values: Float64Array;
  /** Each of these lists is absent if the first sample tells about all. */
  readonly #positions: Int32Array | undefined;
  readonly #rows: Int32Array | undefined;
  readonly #timestampsMs: Float64Array | undefined;
  readonly #markers: Uint8Array | undefined;
  readonly #firstPosition: number;
  readonly #firstRow: number;
  readonly #firstMs: number;
  readonly #isFirstStale: boolean;

  constructor({ sent, key, runs, bytes }: Place, decoded: Decoded) {
    const { rows, values } = decoded;
    const [first = { from: 0, count: 0, timestampMs: NaN }] = runs;
    const length = runs.reduce((sum, { count }) => sum + count, 0);
    this.sent = sent;
    this.key = key;
    this.bytes = bytes;
    this.length = length;
    this.#firstPosition = first.from;
    this.#firstRow = rows[first.from] ?? 0;
    this.#firstMs = decoded.timestampMs(first, first.from);
    this.#isFirstStale = decoded.isStale(first.from);
    this.#values = new Float64Array(length);
    let highestRow = 0;
    let hasNeighbouringRows = true;
    let hasOneTimestamp = true;
    let hasOneKind = true;
    let at = 0;
    for (const run of runs) {
      for (let position = run.from; position < run.from + run.count; position++, at++) {
        const row = rows[position] ?? 0;
        this.#values[at] = values[position] ?? NaN;
        highestRow = Math.max(highestRow, row);
        hasNeighbouringRows &&= row === this.#firstRow + at;
        hasOneTimestamp &&= decoded.timestampMs(run, position) === this.#firstMs;
        hasOneKind &&= decoded.isStale(position) === this.#isFirstStale;
      }
    }
    this.highestRow = highestRow;
    if (runs.length > 1) this.#positions = filled(new Int32Array(length), runs, (position) => position);
    if (!hasNeighbouringRows) this.#rows = filled(new Int32Array(length), runs, (position) => rows[position] ?? 0);
    if (!hasOneTimestamp)
      this.#timestampsMs = filled(new Float64Array(length), runs, (position, run) =>
        decoded.timestampMs(run, position),
      );
    if (!hasOneKind)
      this.#markers = filled(new Uint8Array(length), runs, (position) => Number(decoded.isStale(position)));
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
    return this.#rows === undefined ? this.#firstRow + at : (this.#rows[at] ?? 0);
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
}

function filled<List extends Int32Array | Float64Array | Uint8Array>(
  list: List,
  runs: readonly Run[],
  valueAt: (position: number, run: Run) => number,
): List {
  let at = 0;
  for (const run of runs) {
    for (let position = run.from; position < run.from + run.count; position++) list[at++] = valueAt(position, run);
  }
  return list;
}
