import protobuf from 'protobufjs/minimal.js';

import { cumulativeBuckets } from '../histogram/classic-buckets.ts';
import { type FloatHistogram, hasCustomBuckets } from '../histogram/float-histogram.ts';
import { toMessage } from '../histogram/remote-write.ts';
import {
  escapeName,
  type Escaping,
  type ExpositionWriter,
  type FamilyHead,
  type FamilyType,
  type WrittenSample,
} from './writer.ts';

/** Encodes a protobuf field tag. */
function tag(field: number, wireType: 'varint' | 'fixed64' | 'bytes'): number {
  return (field << 3) | { varint: 0, fixed64: 1, bytes: 2 }[wireType];
}

/** Each family type's `MetricType` value, and the `Metric` field that holds its samples. */
const TYPES: Readonly<Record<FamilyType, { readonly code: number; readonly field: number }>> = {
  counter: { code: 0, field: 3 },
  gauge: { code: 1, field: 2 },
  untyped: { code: 3, field: 5 },
  histogram: { code: 4, field: 7 },
  gaugehistogram: { code: 5, field: 7 },
};

type Writer = protobuf.Writer;

/**
 * Writes length-delimited `io.prometheus.client.MetricFamily` messages. Native histograms use the float form, and
 * histograms with custom buckets become classic histograms.
 */
export class ProtobufWriter implements ExpositionWriter {
  readonly #escaping: Escaping;
  readonly #chunks: Uint8Array[] = [];
  #type: FamilyType = 'untyped';
  #family: Writer | undefined;

  constructor(escaping: Escaping) {
    this.#escaping = escaping;
  }

  family({ name, type, help }: FamilyHead): void {
    this.#flushFamily();
    this.#type = type;
    this.#family = protobuf.Writer.create().uint32(tag(1, 'bytes')).string(escapeName(name, this.#escaping));
    if (help !== undefined) this.#family.uint32(tag(2, 'bytes')).string(help);
    this.#family.uint32(tag(3, 'varint')).int32(TYPES[type].code);
  }

  sample({ labels, value, timestampMs }: WrittenSample): void {
    const metric = this.#family?.uint32(tag(4, 'bytes')).fork();
    if (metric === undefined) throw new TypeError('cannot write a sample: no family has been started');
    for (const label of labels) {
      const pair = metric.uint32(tag(1, 'bytes')).fork();
      pair.uint32(tag(1, 'bytes')).string(escapeName(label.name, this.#escaping));
      pair.uint32(tag(2, 'bytes')).string(label.value).ldelim();
    }
    const content = metric.uint32(tag(TYPES[this.#type].field, 'bytes')).fork();
    if (typeof value === 'number') content.uint32(tag(1, 'fixed64')).double(value);
    else if (hasCustomBuckets(value)) writeClassic(content, value);
    else writeNative(content, value);
    content.ldelim();
    metric.uint32(tag(6, 'varint')).int64(timestampMs).ldelim();
  }

  finish(): Uint8Array {
    this.#flushFamily();
    return Buffer.concat(this.#chunks);
  }

  #flushFamily(): void {
    if (this.#family === undefined) return;
    const message = this.#family.finish();
    this.#chunks.push(protobuf.Writer.create().uint32(message.length).finish(), message);
    this.#family = undefined;
  }
}

function writeClassic(message: Writer, histogram: FloatHistogram): void {
  writeTotals(message, histogram);
  for (const { upperBound, count } of cumulativeBuckets(histogram)) {
    const bucket = message.uint32(tag(3, 'bytes')).fork();
    bucket.uint32(tag(4, 'fixed64')).double(count);
    bucket.uint32(tag(2, 'fixed64')).double(upperBound).ldelim();
  }
}

function writeNative(message: Writer, histogram: FloatHistogram): void {
  writeTotals(message, histogram);
  const { schema, zeroThreshold, zeroCountFloat = 0, ...buckets } = toMessage(histogram);
  message.uint32(tag(5, 'varint')).sint32(schema);
  message.uint32(tag(6, 'fixed64')).double(zeroThreshold);
  message.uint32(tag(8, 'fixed64')).double(zeroCountFloat);
  if (histogram.count > 0) {
    writeBuckets(message, [9, 11], buckets.negativeSpans, buckets.negativeCounts);
    writeBuckets(message, [12, 14], buckets.positiveSpans, buckets.positiveCounts);
  }
  // Readers treat an empty histogram as an integer histogram, so it must not have float counts. The empty span marks
  // it as native.
  else writeBuckets(message, [12, 14], [{ offset: 0, length: 0 }], []);
}

function writeTotals(message: Writer, { count, sum }: FloatHistogram): void {
  message.uint32(tag(4, 'fixed64')).double(count);
  message.uint32(tag(2, 'fixed64')).double(sum);
}

function writeBuckets(
  message: Writer,
  [spanField, countField]: readonly [number, number],
  spans: readonly { readonly offset: number; readonly length: number }[],
  counts: readonly number[],
): void {
  for (const { offset, length } of spans) {
    const span = message.uint32(tag(spanField, 'bytes')).fork();
    span.uint32(tag(1, 'varint')).sint32(offset).uint32(tag(2, 'varint')).uint32(length).ldelim();
  }
  for (const count of counts) message.uint32(tag(countField, 'fixed64')).double(count);
}
