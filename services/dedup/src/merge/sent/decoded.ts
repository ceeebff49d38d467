import { isStaleAt, type SeriesTable } from '@tandem/prometheus/series';

import type { BodySamples } from '../../output/body-samples.ts';
import type { Listed } from './listed.ts';

/** A sample takes its value and its row, and its timestamp unless the headers have that. */
export const SAMPLE_BYTES = 12;
const TIMESTAMP_BYTES = 8;
/** The objects around the samples of a record. */
const RECORD_BYTES = 600;

/** Neighbouring samples of one target in a body. */
export interface Run {
  readonly from: number;
  readonly count: number;
  /** Their timestamp, if the headers show that they have only one, Unix ms. */
  readonly timestampMs: number | undefined;
}

/** Returns the memory that a record takes once it is decoded. */
export function decodedBytes(sent: Listed): number {
  return RECORD_BYTES + sent.samples * (SAMPLE_BYTES + (sent.isDescribed ? 0 : TIMESTAMP_BYTES));
}

/** What the headers of a record do not say about its samples. */
export class Decoded {
  /** The row of each sample's series. It is negative if the series table lacked that. */
  readonly rows: Int32Array;
  readonly values: Float64Array;
  readonly #words: Int32Array;
  readonly #timestampsMs: Float64Array | undefined;

  constructor(sent: Listed, body: BodySamples, table: SeriesTable) {
    const { length, valuesFrom } = body;
    // Words are copied, because a stale marker may lose its bits as a double.
    this.#words = new Int32Array(3 * length);
    this.#words.set(body.words.subarray(2 * valuesFrom, 2 * (valuesFrom + length)));
    this.values = new Float64Array(this.#words.buffer, 0, length);
    this.rows = this.#words.subarray(2 * length);
    for (let at = 0; at < length; at++) this.rows[at] = table.find(body.high(at), body.low(at));
    if (sent.isDescribed) return;
    this.#timestampsMs = new Float64Array(length);
    for (let at = 0; at < length; at++) this.#timestampsMs[at] = body.timestampMs(at);
  }

  timestampMs(run: Run, position: number): number {
    return run.timestampMs ?? this.#timestampsMs?.[position] ?? NaN;
  }

  isStale(position: number): boolean {
    return isStaleAt(this.#words, position);
  }

  hasRowsOf({ from, count }: Run): boolean {
    for (let position = from; position < from + count; position++) if ((this.rows[position] ?? -1) < 0) return false;
    return true;
  }
}
