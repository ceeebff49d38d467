import type { OutgoingRecord, RecordHeaders } from '@tandem/log';
import { toMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import type { Element } from '@tandem/promql';
import { encodeDedupedHeaders, HEADER } from '@tandem/records';
import { encodeCompressed, type SeriesInput } from '@tandem/remote-write';

/** The main thread federates and relabels a record in one go, and a write waits for several such steps. */
const SERIES_PER_RECORD = 500;
/** A record is limited to 1 MiB, including its key and headers. */
const MAX_BODY_BYTES = 900_000;

const encoder = new TextEncoder();

/** A rule group's output for one tenant and evaluation. */
export interface Recorded {
  readonly tenant: string;
  /** Unix ms. */
  readonly timeMs: number;
  readonly elements: readonly Element[];
  /** The series that get stale markers. */
  readonly ended: readonly (readonly Label[])[];
}

/** The destination of a group's records. */
export interface RecordAddress {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** It marks a body that is not forwarded. */
  readonly kind: string | undefined;
  /** Whether the body holds results that have duplicates in the stream. Rules still read those. */
  readonly isWithheld?: boolean;
}

/** Encodes output as remote-write bodies with the headers of `deduped`, so that forward handles both topics alike. */
export function encodeRecorded(
  { tenant, timeMs, elements, ended }: Recorded,
  { group, topic, partition, kind, isWithheld = false }: RecordAddress,
): readonly OutgoingRecord[] {
  const marker = [{ value: 0, timestampMs: timeMs, stale: true }];
  const seriesBetween = (from: number, to: number): readonly SeriesInput[] => [
    ...elements.slice(from, to).map((element) => toSeriesInput(element, timeMs)),
    ...ended
      .slice(Math.max(0, from - elements.length), Math.max(0, to - elements.length))
      .map((labels) => ({ labels, samples: marker })),
  ];
  const headers = (samples: number): RecordHeaders => ({
    ...(kind === undefined ? {} : { [HEADER.kind]: kind }),
    ...(isWithheld && { [HEADER.withheld]: 'true' }),
    ...encodeDedupedHeaders({
      tenant,
      protocol: '1.0',
      samples,
      span: { minTimestampMs: timeMs, maxTimestampMs: timeMs },
      receivedAtMs: timeMs,
      sourcePartition: partition,
      sourceOffset: 0,
    }),
  });
  const key = encoder.encode(group);
  const records: OutgoingRecord[] = [];
  for (let from = 0; from < elements.length + ended.length; from += SERIES_PER_RECORD) {
    for (const { value, samples } of encodeBodies(seriesBetween(from, from + SERIES_PER_RECORD))) {
      records.push({ topic, partition, key, value, headers: headers(samples) });
    }
  }
  return records;
}

/** Splits the series until each body fits in a record. */
function encodeBodies(
  series: readonly SeriesInput[],
): readonly { readonly value: Uint8Array; readonly samples: number }[] {
  const value = encodeCompressed(series);
  if (value.length <= MAX_BODY_BYTES || series.length === 1) return [{ value, samples: series.length }];
  const middle = Math.ceil(series.length / 2);
  return [series.slice(0, middle), series.slice(middle)].flatMap(encodeBodies);
}

function toSeriesInput({ labels, value }: Element, timestampMs: number): SeriesInput {
  if (typeof value === 'number') return { labels, samples: [{ value, timestampMs }] };
  return { labels, samples: [], histograms: [{ message: toMessage(value), timestampMs }] };
}
