import { pipeline } from 'node:stream/promises';
import { constants, createGzip } from 'node:zlib';

import type { ExpositionFormat, ExpositionWriter, FamilyType, WrittenSample } from '@tandem/prometheus/exposition';
import { hasCustomBuckets } from '@tandem/prometheus/histogram';
import { compareText, type Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { entryOf } from '@tandem/runtime/maps';
import { inTurn } from '@tandem/runtime/time';

import type { HeldSeries } from './held-series.ts';
import type { MetricMetadata } from './metadata.ts';
import type { Selection } from './selection.ts';

export interface AnswerOptions {
  readonly byMetric: ReadonlyMap<string, ReadonlySet<HeldSeries>>;
  readonly selection: Selection;
  readonly metadata: ReadonlyMap<string, MetricMetadata>;
  /** Labels added to series that lack them, sorted by name. */
  readonly externalLabels: readonly Label[];
  readonly format: ExpositionFormat;
  readonly isCompressed: boolean;
  /** The samples are from `oldestMs` to `nowMs`, Unix ms. */
  readonly oldestMs: number;
  readonly nowMs: number;
  /** The most that the answer may take in memory. */
  readonly maxBytes: number;
}

/** The fastest level takes a third of the default's time. */
const GZIP = { level: constants.Z_BEST_SPEED, chunkSize: 64 * 1024 };
const SERIES_PER_STEP = 512;

/**
 * Returns the body with the newest sample of each selected series. It gives way to other work in between, and
 * compresses as it goes.
 *
 * @throws {Error} if the signal aborts, or the answer is too large
 */
export async function writeAnswer(options: AnswerOptions, signal: AbortSignal): Promise<Uint8Array> {
  const writer = options.format.createWriter();
  const parts: Uint8Array[] = [];
  let bytes = 0;
  async function* chunks(): AsyncIterable<Uint8Array> {
    const steps = writeMetrics(options, writer);
    while ((await inTurn(() => steps.next())).done !== true) {
      signal.throwIfAborted();
      if (bytes + writer.heldBytes > options.maxBytes)
        throw new Error('the answer does not fit into the memory budget: select fewer series, or ask for gzip');
      yield* writer.take();
    }
    yield writer.finish();
  }
  const collect = async (source: AsyncIterable<Uint8Array>): Promise<void> => {
    for await (const part of source) {
      parts.push(part);
      bytes += part.length;
    }
  };
  await (options.isCompressed ? pipeline(chunks, createGzip(GZIP), collect) : collect(chunks()));
  return Buffer.concat(parts);
}

/** Writes the metrics sorted by name, with one family for each type. It yields so that the caller can pause. */
function* writeMetrics(options: AnswerOptions, writer: ExpositionWriter): Generator<void, void, void> {
  const { byMetric, selection, metadata } = options;
  let steps = 0;
  for (const name of [...byMetric.keys()].sort(compareText)) {
    const tests = selection.ofMetric(name);
    const head = { name, type: 'untyped' as const, ...metadata.get(name) };
    const histograms = new Map<FamilyType, WrittenSample[]>();
    let hasFloats = false;
    for (const series of tests.length === 0 ? [] : (byMetric.get(name) ?? [])) {
      if (++steps % SERIES_PER_STEP === 0) yield;
      const sample = tests.some(({ passes }) => passes(series.labels)) ? sampleOf(series, options) : undefined;
      if (sample === undefined) continue;
      if (typeof sample.value === 'number') {
        if (!hasFloats) writer.family(head);
        hasFloats = true;
        writer.sample(sample);
      } else
        entryOf(histograms, sample.value.resetHint === 'gauge' ? 'gaugehistogram' : 'histogram', () => []).push(sample);
    }
    for (const [type, samples] of histograms) {
      writer.family({ ...head, type });
      for (const sample of samples) {
        if (++steps % SERIES_PER_STEP === 0) yield;
        writer.sample(sample);
      }
    }
    yield;
  }
}

/** Returns nothing for a series that has ended, or whose sample the format cannot carry. */
function sampleOf(series: HeldSeries, options: AnswerOptions): WrittenSample | undefined {
  series.advance(options.nowMs);
  const { timeMs, value } = series;
  if (timeMs < options.oldestMs || value === 'stale') return undefined;
  if (typeof value !== 'number' && !hasCustomBuckets(value) && !options.format.hasNativeHistograms) return undefined;
  let { labels } = series;
  for (const external of options.externalLabels)
    if (labelValue(series.labels, external.name) === '') labels = [...labels, external];
  return { labels, value, timestampMs: timeMs };
}
