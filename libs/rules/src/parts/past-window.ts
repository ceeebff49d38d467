import { type SeriesWindow, Summary, type TimeRange } from '@tandem/promql/window';

import { ByteReader, ByteWriter } from './bytes.ts';
import { readChunk } from './chunk.ts';
import { addToSummary, type PartSeries, readSummary, writeSummary } from './part-series.ts';

/** Collects what a long window needs from parts, which must be added oldest first. Series are identified by id. */
export class PastWindowBuilder {
  readonly #chunkBytes = new ByteWriter();
  /** The positions of each series' chunks, as pairs of start and end. */
  readonly #chunks = new Map<number, number[]>();
  readonly #middles = new Map<number, Summary>();

  addSamples(series: number, { data }: PartSeries): void {
    const start = this.#chunkBytes.length;
    this.#chunkBytes.raw(data);
    const positions = this.#chunks.get(series);
    if (positions === undefined) this.#chunks.set(series, [start, start + data.length]);
    else positions.push(start, start + data.length);
  }

  addToMiddle(series: number, stored: PartSeries, level: number): void {
    const middle = this.#middles.get(series) ?? new Summary();
    this.#middles.set(series, middle);
    addToSummary(middle, stored, level);
  }

  build(): PastWindow {
    const ids = new Set([...this.#chunks.keys(), ...this.#middles.keys()]);
    let highest = -1;
    for (const series of ids) highest = Math.max(highest, series);
    const starts = new Float64Array(highest + 1).fill(-1);
    const writer = new ByteWriter();
    const chunkBytes = this.#chunkBytes.written;
    const empty = new Summary();
    for (const series of ids) {
      starts[series] = writer.length;
      writeSummary(writer, this.#middles.get(series) ?? empty);
      const positions = this.#chunks.get(series) ?? [];
      writer.unsigned(positions.length / 2);
      for (let at = 0; at < positions.length; at += 2)
        writer.raw(chunkBytes.subarray(positions[at], positions[at + 1]));
    }
    return new PastWindow(writer.written.slice(), starts);
  }
}

const middle = new Summary();

/**
 * The older end of a long window for one tenant. Each series has one summary, and the still encoded chunks in which
 * the window begins or ends.
 */
export class PastWindow {
  readonly #reader: ByteReader;
  /** The position of each series, or −1. */
  readonly #starts: Float64Array;

  constructor(bytes: Uint8Array, starts: Float64Array) {
    this.#reader = new ByteReader(bytes);
    this.#starts = starts;
  }

  has(series: number): boolean {
    return (this.#starts[series] ?? -1) >= 0;
  }

  /** Appends a series' samples in a range to a window, and sets its middle. That is valid until the next read. */
  read(series: number, range: TimeRange, into: SeriesWindow): void {
    if (!this.has(series)) return;
    const reader = this.#reader;
    reader.at = this.#starts[series] ?? 0;
    if (readSummary(reader, middle).samples > 0) into.middle = middle;
    for (let chunks = reader.unsigned(); chunks > 0; chunks--) readChunk(reader, range, into);
  }
}
