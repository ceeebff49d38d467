// Prints what Tandem's records and Prometheus' storage hold as lines that can be compared.
import type { OutgoingRecord } from '@tandem/log';
import { compress, decode, decompress, type Protocol } from '@tandem/remote-write';
import protobuf from 'protobufjs';

import { MESSAGES } from './door.ts';

interface Histogram {
  readonly [field: string]: unknown;
  readonly timestamp: number;
  readonly sum: number;
}

export interface WrittenSeries {
  readonly labelsRefs: readonly number[];
  readonly samples: readonly { readonly startTimestamp: number }[];
  readonly histograms: readonly Histogram[];
  readonly exemplars?: readonly { labelsRefs: readonly number[]; value: number; timestamp: number }[];
  readonly metadata?: { readonly type: number; readonly helpRef: number; readonly unitRef: number };
}

export interface Written {
  readonly symbols: readonly string[];
  readonly timeseries: readonly WrittenSeries[];
}

function inflated(block: Uint8Array | null | undefined): Uint8Array {
  const result = decompress(block ?? new Uint8Array(), Infinity);
  if (!result.ok) throw new Error(result.problem.message);
  return result.data;
}

function parse(protocol: Protocol, data: Uint8Array): Written {
  const type = MESSAGES.lookupType(protocol === 'v1' ? 'WriteRequest' : 'v2.Request');
  return type.toObject(type.decode(data), { longs: Number, defaults: true }) as Written;
}

export const written = ({ value }: OutgoingRecord): Written => parse('v2', inflated(value));

const braces = (labels: readonly (readonly [string, string])[]): string =>
  `{${labels
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .sort()
    .join(',')}}`;

/** Lists the buckets that are not empty, because the layout of spans is free. */
function buckets(histogram: Histogram, side: string): string {
  const deltas = [...(histogram[`${side}Deltas`] as number[])];
  const found = [];
  let index = 0;
  let count = 0;
  for (const { offset, length } of histogram[`${side}Spans`] as { offset: number; length: number }[]) {
    const end = (index += offset) + length;
    for (; index < end; index++) if ((count += deltas.shift() ?? NaN) !== 0) found.push(`${index}:${count}`);
  }
  return `${side}(${found.join(' ')})`;
}

function histogramText(histogram: Histogram): string {
  if (Number.isNaN(histogram.sum)) return 'stale';
  const fields = ['countInt', 'sum', 'schema', 'zeroThreshold', 'zeroCountInt', 'customValues'];
  const values = fields.map((field) => `${field}=${JSON.stringify(histogram[field] ?? 0)}`);
  return [...values, buckets(histogram, 'positive'), buckets(histogram, 'negative')].join(' ');
}

function linesOf(protocol: Protocol, data: Uint8Array): string[] {
  const decoded = decode(protocol, data);
  if (!decoded.ok) throw new Error(decoded.problem.message);
  const { symbols, timeseries } = parse(protocol, data);
  const pairs = (refs: readonly number[]): [string, string][] =>
    refs.flatMap((ref, at) => (at % 2 === 0 ? [[symbols[ref] ?? '', symbols[refs[at + 1] ?? 0] ?? '']] : []));
  return decoded.series.flatMap(({ labels, samples }, at) => {
    const series = braces(labels.map(({ name, value }) => [name, value]));
    const { histograms = [], exemplars = [] } = timeseries[at] ?? {};
    return [
      ...samples.map(({ value, stale, timestampMs }) => `${series} ${timestampMs} ${stale ? 'stale' : value}`),
      ...histograms.map((histogram) => `${series} ${histogram.timestamp} ${histogramText(histogram)}`),
      ...exemplars.map((one) => `${series} ${one.timestamp} # ${braces(pairs(one.labelsRefs))} ${one.value}`),
    ];
  });
}

export function linesOfRecords(records: readonly OutgoingRecord[]): string[] {
  return records
    .filter(({ headers }) => headers?.['kind'] === undefined)
    .flatMap(({ value }) => linesOf('v2', inflated(value)))
    .sort();
}

/** The type of a matcher in remote read. */
const REGEX = 2;

interface FoundExemplars {
  readonly seriesLabels: Record<string, string>;
  readonly exemplars: readonly { labels: Record<string, string>; value: string; timestamp: number }[];
}

/** Reads the series whose label matches a regular expression, by remote read, which unlike a query shows stale markers. */
export async function linesOfPrometheus(url: string, name: string, value: string): Promise<string[]> {
  const query = protobuf.Writer.create().uint32(0x0a).fork().uint32(0x10).int64(4e12);
  query
    .uint32(0x1a)
    .fork()
    .uint32(0x08)
    .uint32(REGEX)
    .uint32(0x12)
    .string(name)
    .uint32(0x1a)
    .string(value)
    .ldelim()
    .ldelim();
  const read = await fetch(`${url}/api/v1/read`, { method: 'POST', body: compress(query.finish()) });
  const response = protobuf.Reader.create(inflated(new Uint8Array(await read.arrayBuffer())));
  // The one result has the layout of a request of remote write 1.0.
  const lines = linesOf('v1', response.skip(1).bytes());
  const found = await fetch(`${url}/api/v1/query_exemplars?query=${encodeURIComponent(`{${name}=~"${value}"}`)}`);
  for (const { seriesLabels, exemplars } of ((await found.json()) as { data: FoundExemplars[] }).data) {
    for (const { labels, value: number, timestamp } of exemplars) {
      const exemplar = `${Math.round(timestamp * 1000)} # ${braces(Object.entries(labels))} ${Number(number)}`;
      lines.push(`${braces(Object.entries(seriesLabels))} ${exemplar}`);
    }
  }
  return lines.sort();
}
