// What the formats with a record for each sample have in common: the key, the partition and the headers.
import { type OutgoingRecord, partitionOf, type RecordHeaders } from '@tandem/log';
import { type BoundedBucket, boundedBuckets, fromMessage } from '@tandem/prometheus/histogram';
import {
  inflate,
  type ItemView,
  type LabelSpan,
  type SampleVisitor,
  type SeriesView,
  throwIfNoMemory,
  visitSamples,
} from '@tandem/remote-write';

import { type Address, type Encoder, UnfitError } from './format.ts';
import { Slab } from './slab.ts';

/** A series, encoded once for all its samples in a request. */
export interface SeriesKey {
  /** Its labels as a JSON object. Ingest and the relabeling have sorted them. */
  readonly json: Uint8Array;
  /** Where the metric's name is in it, with its quotes. They are equal if there is none. */
  readonly nameFrom: number;
  readonly nameTo: number;
}

export interface RecordHistogram {
  readonly count: number;
  readonly sum: number;
  readonly buckets: readonly BoundedBucket[];
}

export interface RecordSample {
  /** It is NaN for a stale marker and for a native histogram. */
  readonly value: number;
  readonly stale: boolean;
  readonly histogram: RecordHistogram | null;
}

/** Writes the value of a sample's record. The series is the same object for all its samples. */
export type ValueWriter = (out: Slab, series: SeriesKey, timestampMs: number, sample: RecordSample) => void;

/** Every sample repeats its labels, so a small request can make a huge number of bytes. */
const MAX_BYTES = 32 * 1_048_576;
/** RFC 3339 has only these years. */
const FIRST_MS = Date.parse('0000-01-01T00:00:00.000Z');
const LAST_MS = Date.parse('9999-12-31T23:59:59.999Z');
const METRIC_LABEL = '__name__';

export function sampleEncoder(writeValue: ValueWriter): Encoder {
  const out = new Slab();
  return ({ body, protocol }, address) => {
    const writer = new RecordWriter(out, address, writeValue);
    const inflated = inflate(body, Infinity, (data) => visitSamples(protocol, data, null, writer));
    const result = inflated.ok ? inflated.value : inflated;
    if (writer.unfit !== undefined) throw writer.unfit;
    if (result.ok) return writer.records;
    // The walk may have stopped in the middle of a piece.
    out.take();
    throwIfNoMemory(result.problem);
    throw new UnfitError('content', `cannot read the request: ${result.problem.message}`);
  };
}

class RecordWriter implements SampleVisitor {
  readonly records: OutgoingRecord[] = [];
  unfit: UnfitError | undefined;
  readonly #out: Slab;
  readonly #address: Address;
  readonly #staleHeaders: RecordHeaders;
  readonly #writeValue: ValueWriter;
  #series: SeriesKey = { json: new Uint8Array(), nameFrom: 0, nameTo: 0 };
  #nameFrom = 0;
  #nameTo = 0;
  #partition = 0;
  #bytes = 0;

  constructor(out: Slab, address: Address, writeValue: ValueWriter) {
    this.#out = out;
    this.#address = address;
    this.#staleHeaders = { ...address.headers, stale: 'true' };
    this.#writeValue = writeValue;
  }

  series(series: SeriesView): boolean {
    if (this.unfit !== undefined) return false;
    this.#nameFrom = 0;
    this.#nameTo = 0;
    this.#out.ascii('{');
    series.eachLabel(this.#writeLabel);
    this.#out.ascii('}');
    this.#series = { json: this.#out.take(), nameFrom: this.#nameFrom, nameTo: this.#nameTo };
    this.#partition = partitionOf(this.#series.json, this.#address.partitions);
    return true;
  }

  readonly #writeLabel = (data: Uint8Array, span: Readonly<LabelSpan>): void => {
    const out = this.#out;
    if (out.length > 1) out.ascii(',');
    out.jsonString(data, span.nameFrom, span.nameTo);
    out.ascii(':');
    const from = out.length;
    out.jsonString(data, span.valueFrom, span.valueTo);
    if (!isMetricLabel(data, span)) return;
    this.#nameFrom = from;
    this.#nameTo = out.length;
  };

  sample(timestampMs: number, item: ItemView): void {
    if (timestampMs < FIRST_MS || timestampMs > LAST_MS)
      this.unfit ??= new UnfitError('content', `the timestamp ${timestampMs} is outside the years 0 to 9999`);
    if (this.#bytes > MAX_BYTES)
      this.unfit ??= new UnfitError('size', `the request makes more than ${MAX_BYTES} bytes of records`);
    if (this.unfit !== undefined) return;
    this.#writeValue(this.#out, this.#series, timestampMs, sampleOf(item));
    const key = this.#series.json;
    const value = this.#out.take();
    const headers = item.stale ? this.#staleHeaders : this.#address.headers;
    this.records.push({ topic: this.#address.topic, partition: this.#partition, key, value, headers });
    this.#bytes += key.length + value.length;
  }
}

/** A histogram whose buckets are invalid has only its count and its sum. */
function sampleOf({ value, stale, histogram: message }: ItemView): RecordSample {
  if (message === undefined || stale) return { value, stale, histogram: null };
  const histogram = fromMessage(message);
  const buckets = histogram.ok ? boundedBuckets(histogram.value) : [];
  return { value: NaN, stale, histogram: { count: value, sum: message.sum, buckets } };
}

function isMetricLabel(data: Uint8Array, { nameFrom, nameTo }: Readonly<LabelSpan>): boolean {
  if (nameTo - nameFrom !== METRIC_LABEL.length) return false;
  for (let at = 0; at < METRIC_LABEL.length; at++)
    if (data[nameFrom + at] !== METRIC_LABEL.charCodeAt(at)) return false;
  return true;
}
