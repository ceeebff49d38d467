// A part is a list of series. At level 0 the data of each is a chunk, and above that a summary.
import type { Label } from '@tandem/prometheus/series';
import { labelsFromTexts, labelsToTexts } from '@tandem/promql';
import { clearWindow, createWindow, Summary } from '@tandem/promql/window';

import { ByteReader, ByteWriter } from './bytes.ts';
import { readChunk } from './chunk.ts';
import { readHistogramSummary, writeHistogramSummary } from './histogram-bytes.ts';

export interface PartSeries {
  readonly tenant: string;
  /** The signed halves of the fingerprint. */
  readonly high: number;
  readonly low: number;
  /** The number of samples that the data stands for. */
  readonly samples: number;
  /** An encoded {@link SeriesName}. Readers that know the fingerprint need not decode it. */
  readonly name: Uint8Array;
  readonly data: Uint8Array;
}

export interface SeriesName {
  /** The HA cluster that sent the series, which decides its partition. It is empty for all other series. */
  readonly cluster: string;
  /** Sorted by name. */
  readonly labels: readonly Label[];
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Returns a name as one string, which takes less memory than its labels. */
export function nameToText({ cluster, labels }: SeriesName): string {
  return JSON.stringify([cluster, ...labelsToTexts(labels)]);
}

export function encodeName(text: string): Uint8Array {
  return encoder.encode(text);
}

export function decodeName(bytes: Uint8Array): SeriesName {
  const [cluster = '', ...texts] = JSON.parse(decoder.decode(bytes)) as string[];
  return { cluster, labels: labelsFromTexts(texts) };
}

/**
 * It takes the place of the cluster in the name of a series that a store has and the stream may yet bring. Several
 * partitions can have such a series, and it counts only in the one where it arrives.
 */
export const UNMATCHED = '__tandem_unmatched__';
const UNMATCHED_START = encodeName(`["${UNMATCHED}",`);

export function isUnmatched({ name }: Pick<PartSeries, 'name'>): boolean {
  return UNMATCHED_START.every((byte, at) => name[at] === byte);
}

/** Identifies a series within a part. */
export function keyOfSeries({ tenant, high, low }: PartSeries): string {
  return `${high} ${low} ${tenant}`;
}

const entry = new ByteWriter();

/** Writes a series after its length. The tenant is left to the enclosing record. */
export function writeSeries(writer: ByteWriter, { high, low, samples, name, data }: PartSeries): void {
  entry.length = 0;
  entry.signed(high);
  entry.signed(low);
  entry.unsigned(samples);
  entry.block(name);
  entry.raw(data);
  writer.block(entry.written);
}

/** Reads the next series. If it is incomplete, it returns `undefined` and leaves the reader where it was. */
export function readSeries(reader: ByteReader, tenant: string): PartSeries | undefined {
  const start = reader.at;
  const length = reader.unsigned();
  if (length === 0 || length > reader.remaining) {
    reader.at = start;
    return undefined;
  }
  const end = reader.at + length;
  const high = reader.signed();
  const low = reader.signed();
  const samples = reader.unsigned();
  const name = reader.block();
  return { tenant, high, low, samples, name, data: reader.raw(end - reader.at) };
}

export function writeSummary(writer: ByteWriter, summary: Summary): void {
  for (const number of summary.toNumbers()) writer.float(number);
  writeHistogramSummary(writer, summary.histograms);
}

export function readSummary(reader: ByteReader, into: Summary): Summary {
  into.fromNumbers(reader).histograms = readHistogramSummary(reader);
  return into;
}

const ALL_TIME = { fromMs: -Infinity, toMs: Infinity };
const window = createWindow();
const stored = new Summary();

/** Appends a series from a part of any level to the summary of its earlier samples. */
export function addToSummary(summary: Summary, { data }: PartSeries, level: number): void {
  const reader = new ByteReader(data);
  if (level > 0) {
    summary.join(readSummary(reader, stored));
    return;
  }
  clearWindow(window);
  readChunk(reader, ALL_TIME, window);
  summary.addWindow(window, 'all');
}

/** Returns the times (Unix ms) of a series' first and last sample in a part of any level, if it has any. */
export function endsOf(series: PartSeries, level: number): readonly number[] {
  const summary = new Summary();
  addToSummary(summary, series, level);
  return summary.lastPoints.slice(-1).flatMap(({ timeMs }) => [summary.beginsAtMs, timeMs]);
}

/** Joins consecutive parts into one part of summaries. */
export class PartSummariser {
  readonly #series = new Map<string, Omit<PartSeries, 'samples' | 'data'> & { readonly summary: Summary }>();

  /** Parts must be added oldest first. */
  add(series: PartSeries, level: number): void {
    const key = keyOfSeries(series);
    let known = this.#series.get(key);
    if (known === undefined || (isUnmatched(known) && !isUnmatched(series))) {
      const { tenant, high, low, name } = series;
      // The name is copied, because a view would keep its whole record in memory.
      known = { tenant, high, low, name: Uint8Array.from(name), summary: known?.summary ?? new Summary() };
      this.#series.set(key, known);
    }
    addToSummary(known.summary, series, level);
  }

  /** Yields the series by tenant. The data of each is valid until the next is yielded. */
  *series(): Generator<PartSeries, void, void> {
    const writer = new ByteWriter();
    const all = [...this.#series.values()].sort((a, b) => Number(a.tenant > b.tenant) - Number(a.tenant < b.tenant));
    for (const { summary, ...identity } of all) {
      if (summary.samples === 0) continue;
      writer.length = 0;
      writeSummary(writer, summary);
      yield { ...identity, samples: summary.samples, data: writer.written };
    }
  }
}
