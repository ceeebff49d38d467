import { fromMessage } from '@tandem/prometheus/histogram';

import type { Failure } from '../problem.ts';
import { spanEquals, textOf } from '../protobuf/cursor.ts';
import { readHistogram } from '../protobuf/histogram-message.ts';
import { Writer } from '../protobuf/writer.ts';
import type { Protocol } from '../protocol.ts';
import { dataPointsOf } from '../wire/histogram-parts.ts';
import { builderFor } from '../wire/request-builder.ts';
import { type LabelSpan, NATIVE } from '../wire/series-state.ts';
import { type SeriesLimits, type Walker, walkOver } from '../wire/walker.ts';
import { longTextOfRecord, longTextOfSeries } from './long-texts.ts';

/** The series that were dropped for one reason. */
export interface DroppedSeries {
  readonly problem: SeriesProblem;
  readonly series: number;
  /** Samples and histograms. */
  readonly samples: number;
  /** The same as OpenTelemetry counts them. */
  readonly points: number;
  /** Description of the first such series and its problem. */
  readonly first: string;
}

export type Canonical =
  | {
      readonly ok: true;
      /** Uncompressed body, owned by the caller. */
      readonly body: Uint8Array;
      /** Ordered by first occurrence. */
      readonly dropped: readonly DroppedSeries[];
    }
  | Failure;

/** Messages truncate a series to this many characters. */
const MAX_SERIES_CHARS = 300;

const NAME = Buffer.from('__name__');
const NO_LABEL: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };

/**
 * Sorts labels by name, removes empty labels and drops series that violate the remote-write spec or the limits. This
 * is many times slower than a scan, so use it only if the scan found suspect series.
 */
export function toCanonical(protocol: Protocol, data: Uint8Array, limits: SeriesLimits): Canonical {
  return walkOver(protocol, data, { clusterLabel: null, replicaLabel: null, checkUtf8: true }, (walker): Canonical => {
    const builder = builderFor(walker);
    const dropped = new Map<SeriesProblem, DroppedSeries>();
    while (walker.next()) {
      // Labels beyond the limit are not read, because there could be a huge number of them.
      const labels = readLabels(walker, limits.maxLabels);
      const order = sortByName(walker.cursor.data, labels);
      const ordered = order.map((index) => labels[index] ?? NO_LABEL);
      const fault = validateSeries(walker, ordered, limits);
      if (fault === undefined)
        builder.add(order.filter((index) => labels[index]?.valueFrom !== labels[index]?.valueTo));
      else countDropped(dropped, fault, walker, ordered);
    }
    const body = Buffer.concat([builder.build(), validMetadata(walker, dropped)]);
    return { ok: true, body, dropped: [...dropped.values()] };
  });
}

/** Copies the valid metadata records of 1.0. Each of the others counts as a series without samples. */
function validMetadata({ metadata, cursor }: Walker, dropped: Map<SeriesProblem, DroppedSeries>): Uint8Array {
  const out = new Writer();
  for (let index = 0; index < metadata.length; index += 2) {
    const first = longTextOfRecord(cursor, metadata.at(index));
    if (first === undefined) out.span(cursor.data, metadata.at(index), metadata.at(index + 1));
    else {
      const problem = 'metadata-too-long';
      const entry = dropped.get(problem) ?? { problem, series: 0, samples: 0, points: 0, first };
      dropped.set(problem, { ...entry, series: entry.series + 1 });
    }
  }
  return out.view();
}

function readLabels(walker: Walker, limit: number): readonly LabelSpan[] {
  const labels: LabelSpan[] = [];
  for (let index = 0, count = Math.min(limit, walker.labelCount()); index < count; index++) {
    const label = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
    walker.readLabel(index, label);
    labels.push(label);
  }
  return labels;
}

/** Returns label indexes sorted bytewise by name. */
function sortByName(data: Uint8Array, labels: readonly LabelSpan[]): readonly number[] {
  return labels
    .map((_, index) => index)
    .sort((a, b) => compareNames(data, labels[a] ?? NO_LABEL, labels[b] ?? NO_LABEL));
}

/** Longer names are worth the views and the call of a native comparison. */
const SHORT_NAME_BYTES = 64;

/** A request can have ten million labels, so this allocates nothing for ordinary names. */
function compareNames(data: Uint8Array, a: LabelSpan, b: LabelSpan): number {
  const shared = Math.min(a.nameTo - a.nameFrom, b.nameTo - b.nameFrom);
  for (let at = 0; at < shared; at++) {
    if (at === SHORT_NAME_BYTES)
      return Buffer.compare(data.subarray(a.nameFrom, a.nameTo), data.subarray(b.nameFrom, b.nameTo));
    const difference = (data[a.nameFrom + at] ?? 0) - (data[b.nameFrom + at] ?? 0);
    if (difference !== 0) return difference;
  }
  return a.nameTo - a.nameFrom - (b.nameTo - b.nameFrom);
}

function countDropped(
  dropped: Map<SeriesProblem, DroppedSeries>,
  { problem, text }: SeriesFault,
  walker: Walker,
  labels: readonly LabelSpan[],
): void {
  const entry = dropped.get(problem) ?? {
    series: 0,
    samples: 0,
    points: 0,
    first: `${formatSeries(walker, labels)} ${text}`,
  };
  const samples = entry.samples + walker.series.items.length;
  dropped.set(problem, {
    ...entry,
    problem,
    series: entry.series + 1,
    samples,
    points: entry.points + dataPointsOf(walker),
  });
}

/** Formats the walker's current series, which must be valid. */
export function describeSeries(walker: Walker): string {
  return formatSeries(walker, readLabels(walker, Infinity));
}

/** Formats a series in PromQL notation, truncated if necessary. */
function formatSeries({ cursor: { data } }: Walker, labels: readonly LabelSpan[]): string {
  const cut = (from: number, to: number): string => textOf(data, from, Math.min(to, from + MAX_SERIES_CHARS));
  let text = '';
  for (const { nameFrom, nameTo, valueFrom, valueTo } of labels) {
    text += `${text === '' ? '' : ', '}${cut(nameFrom, nameTo)}=${JSON.stringify(cut(valueFrom, valueTo))}`;
    if (text.length > MAX_SERIES_CHARS) return `{${text.slice(0, MAX_SERIES_CHARS)}…}`;
  }
  return `{${text}}`;
}

/** This is more than a histogram with the maximum number of buckets needs. */
const MAX_HISTOGRAM_BYTES = 1_048_576;

/** The reason a whole series is dropped, used as a metric label value. */
export type SeriesProblem =
  | 'no-metric-name'
  | 'empty-label-name'
  | 'duplicate-label'
  | 'invalid-histogram'
  | 'too-many-labels'
  | 'label-name-too-long'
  | 'label-value-too-long'
  | 'metadata-too-long'
  | 'exemplar-too-long';

/** `text` completes a sentence that starts with the series' name. */
interface SeriesFault {
  readonly problem: SeriesProblem;
  readonly text: string;
}

/**
 * Validates the current series against the limits and the remote-write 2.0 spec ("Labels", "Native histograms"), which
 * Prometheus also applies to 1.0.
 *
 * @param labels the labels sorted by name, or any subset if there are too many
 */
function validateSeries(walker: Walker, labels: readonly LabelSpan[], limits: SeriesLimits): SeriesFault | undefined {
  const { data } = walker.cursor;
  const count = walker.labelCount();
  if (count > limits.maxLabels) {
    return { problem: 'too-many-labels', text: `has ${count} labels, more than ${limits.maxLabels}` };
  }
  let previous = NO_LABEL;
  let isNamed = false;
  for (const label of labels) {
    const fault = validateLabel(data, label, limits);
    if (fault !== undefined) return fault;
    if (compareNames(data, previous, label) === 0) {
      return { problem: 'duplicate-label', text: `has the label ${textOf(data, label.nameFrom, label.nameTo)} twice` };
    }
    isNamed ||= label.valueTo > label.valueFrom && spanEquals(data, label.nameFrom, label.nameTo, NAME);
    previous = label;
  }
  if (!isNamed) return { problem: 'no-metric-name', text: 'has no metric name' };
  return longTextOfSeries(walker) ?? validateHistograms(walker);
}

function validateLabel(
  data: Uint8Array,
  { nameFrom, nameTo, valueFrom, valueTo }: LabelSpan,
  { maxNameBytes, maxValueBytes }: SeriesLimits,
): SeriesFault | undefined {
  if (nameFrom === nameTo) return { problem: 'empty-label-name', text: 'has a label without a name' };
  if (nameTo - nameFrom > maxNameBytes) {
    return { problem: 'label-name-too-long', text: `has a label whose name is longer than ${maxNameBytes} bytes` };
  }
  if (valueTo - valueFrom <= maxValueBytes) return undefined;
  const text = `has a value of ${textOf(data, nameFrom, nameTo)} that is longer than ${maxValueBytes} bytes`;
  return { problem: 'label-value-too-long', text };
}

function validateHistograms({ series: { items }, cursor }: Walker): SeriesFault | undefined {
  const resume = cursor.at;
  for (let index = 0; index < items.length; index++) {
    if (items.kind(index) !== NATIVE) continue;
    if (items.to(index) - items.from(index) > MAX_HISTOGRAM_BYTES) {
      return { problem: 'invalid-histogram', text: `has a histogram of more than ${MAX_HISTOGRAM_BYTES} bytes` };
    }
    const decoded = fromMessage(readHistogram(cursor, items.from(index)));
    if (!decoded.ok) return { problem: 'invalid-histogram', text: `has an invalid histogram: ${decoded.error}` };
  }
  cursor.at = resume;
  return undefined;
}
