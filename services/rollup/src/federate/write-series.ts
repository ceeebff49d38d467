import {
  type ExpositionFormat,
  type ExpositionWriter,
  type FamilyType,
  type WrittenSample,
} from '@tandem/prometheus/exposition';
import { hasCustomBuckets } from '@tandem/prometheus/histogram';
import { type Label } from '@tandem/prometheus/series';

import { type MetricNote } from './metric-notes.ts';
import { type NewestSamples } from './newest-samples.ts';
import { type SelectedMetric } from './select-series.ts';

export interface WriteOptions {
  readonly samples: Pick<NewestSamples, 'valueOf'>;
  readonly notes: ReadonlyMap<string, MetricNote>;
  /** Labels added to series that lack them, sorted by name. */
  readonly externalLabels: readonly Label[];
  readonly format: Pick<ExpositionFormat, 'hasNativeHistograms'>;
  readonly writer: ExpositionWriter;
}

/** Writes the newest selected samples, with one family per metric and type. It yields so that the caller can pause. */
export function* writeSeries(metrics: readonly SelectedMetric[], options: WriteOptions): Iterable<void> {
  const { notes, writer } = options;
  for (const selected of metrics) {
    const note = notes.get(selected.metric);
    const families = new Map<FamilyType, WrittenSample[]>();
    for (const series of selected.series) {
      yield;
      const sample = selected.selects(series) ? sampleOf(series, options) : undefined;
      if (sample === undefined) continue;
      const type = typeOf(sample.value, note);
      const family = families.get(type);
      if (family === undefined) families.set(type, [sample]);
      else family.push(sample);
    }
    for (const [type, samples] of families) {
      writer.family({ name: selected.metric, type, ...(note === undefined ? {} : { help: note.help }) });
      for (const sample of samples) {
        yield;
        writer.sample(sample);
      }
    }
  }
}

function sampleOf(
  series: Parameters<NewestSamples['valueOf']>[0],
  { samples, externalLabels, format }: WriteOptions,
): WrittenSample | undefined {
  const sample = samples.valueOf(series);
  if (sample === undefined) return undefined;
  const { value, timeMs } = sample;
  if (typeof value !== 'number' && !hasCustomBuckets(value) && !format.hasNativeHistograms) return undefined;
  const { labels } = series;
  const missing = externalLabels.filter((external) => !labels.some(({ name }) => name === external.name));
  return { labels: [...labels, ...missing], value, timestampMs: timeMs };
}

function typeOf(value: WrittenSample['value'], note: MetricNote | undefined): FamilyType {
  if (typeof value === 'number') return note?.type ?? 'untyped';
  return value.resetHint === 'gauge' ? 'gaugehistogram' : 'histogram';
}
