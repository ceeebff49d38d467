import { formatTime } from '@tandem/admin/text/times';
import type { LogRecord } from '@tandem/log';
import { bodyProtocolOf, isBody } from '@tandem/records';
import { decode, type DecodedSeries, decompress } from '@tandem/remote-write';

/** Decodes a rejected record, or says why that is not possible. */
export function readSeries(
  record: LogRecord | undefined,
  maxDecodedBytes: number,
): { readonly series?: readonly DecodedSeries[]; readonly problem?: string } {
  if (record === undefined) return { problem: 'the record was too large to keep, and has expired from its source' };
  if (record.value === null || !isBody(record.headers)) return { problem: 'the record is not a remote-write request' };
  const inflated = decompress(record.value, maxDecodedBytes);
  const protocol = bodyProtocolOf(record.headers) === '2.0' ? 'v2' : 'v1';
  const decoded = inflated.ok ? decode(protocol, inflated.data) : inflated;
  return decoded.ok ? decoded : { problem: decoded.problem.message };
}

export interface SeriesJson {
  readonly labels: Readonly<Record<string, string>>;
  /** Values are strings, because JSON has no NaN or infinity. */
  readonly samples: readonly { readonly time: string; readonly value: string }[];
}

export function seriesJson({ labels, samples, histogramTimestampsMs }: DecodedSeries): SeriesJson {
  return {
    labels: Object.fromEntries(labels.map(({ name, value }) => [name, value])),
    samples: [
      ...samples.map(({ timestampMs, value, stale }) => ({
        time: formatTime(timestampMs),
        value: stale ? 'stale' : String(value),
      })),
      ...histogramTimestampsMs.map((timeMs) => ({ time: formatTime(timeMs), value: 'histogram' })),
    ],
  };
}
