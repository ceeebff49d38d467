import { cumulativeBuckets } from '../histogram/classic-buckets.ts';
import { type FloatHistogram, hasCustomBuckets } from '../histogram/float-histogram.ts';
import { toMessage } from '../histogram/remote-write.ts';
import { Output } from './output.ts';
import {
  escapeName,
  type Escaping,
  type ExpositionWriter,
  type FamilyHead,
  type FamilyType,
  type WrittenSample,
} from './writer.ts';

/** The wire types of protobuf. */
const VARINT = 0;
const FIXED64 = 1;
const BYTES = 2;

/** Each family type's `MetricType` value, and the `Metric` field that holds its samples. */
const TYPES: Readonly<Record<FamilyType, { readonly code: number; readonly field: number }>> = {
  counter: { code: 0, field: 3 },
  gauge: { code: 1, field: 2 },
  untyped: { code: 3, field: 5 },
  histogram: { code: 4, field: 7 },
  gaugehistogram: { code: 5, field: 7 },
};

/**
 * Writes length-delimited `io.prometheus.client.MetricFamily` messages. Native histograms use the float form, and
 * histograms with custom buckets become classic histograms.
 */
export class ProtobufWriter implements ExpositionWriter {
  heldBytes = 0;
  readonly #escaping: Escaping;
  /** Caches the escaped names, since a few label names repeat constantly. */
  readonly #labelNames = new Map<string, string>();
  readonly #chunks: Uint8Array[] = [];
  /** The chunks of the current family. They follow its length, so they wait for its end. */
  readonly #held: Uint8Array[] = [];
  readonly #output = new Output();
  #type: FamilyType | undefined;

  constructor(escaping: Escaping) {
    this.#escaping = escaping;
  }

  family({ name, type, help }: FamilyHead): void {
    this.#endFamily();
    this.#type = type;
    writeString(this.#output, 1, escapeName(name, this.#escaping));
    if (help !== undefined) writeString(this.#output, 2, help);
    writeInteger(this.#output, 3, TYPES[type].code);
  }

  sample({ labels, value, timestampMs }: WrittenSample): void {
    if (this.#type === undefined) throw new TypeError('cannot write a sample: no family has been started');
    const output = this.#output;
    const metric = beginField(output, 4);
    for (const label of labels) {
      const pair = beginField(output, 1);
      writeString(output, 1, this.#escaped(label.name));
      writeString(output, 2, label.value);
      output.endDelimited(pair);
    }
    const content = beginField(output, TYPES[this.#type].field);
    if (typeof value === 'number') writeDouble(output, 1, value);
    else if (hasCustomBuckets(value)) writeClassic(output, value);
    else writeNative(output, value);
    output.endDelimited(content);
    writeInteger(output, 6, timestampMs);
    if (output.endDelimited(metric).isFull) this.#hold();
  }

  take(): readonly Uint8Array[] {
    return this.#chunks.splice(0);
  }

  finish(): Uint8Array {
    this.#endFamily();
    return Buffer.concat(this.take());
  }

  #escaped(name: string): string {
    let escaped = this.#labelNames.get(name);
    if (escaped === undefined) this.#labelNames.set(name, (escaped = escapeName(name, this.#escaping)));
    return escaped;
  }

  #hold(): void {
    const chunk = this.#output.cut();
    this.#held.push(chunk);
    this.heldBytes += chunk.length;
  }

  #endFamily(): void {
    if (this.#type === undefined) return;
    this.#hold();
    this.#chunks.push(this.#output.varint(this.heldBytes).cut(), ...this.#held.splice(0));
    this.heldBytes = 0;
  }
}

function writeClassic(output: Output, histogram: FloatHistogram): void {
  writeTotals(output, histogram);
  for (const { upperBound, count } of cumulativeBuckets(histogram)) {
    const bucket = beginField(output, 3);
    writeDouble(output, 4, count);
    writeDouble(output, 2, upperBound);
    output.endDelimited(bucket);
  }
}

function writeNative(output: Output, histogram: FloatHistogram): void {
  writeTotals(output, histogram);
  const { schema, zeroThreshold, zeroCountFloat = 0, ...buckets } = toMessage(histogram);
  writeInteger(output, 5, zigzag(schema));
  writeDouble(output, 6, zeroThreshold);
  writeDouble(output, 8, zeroCountFloat);
  if (histogram.count > 0) {
    writeBuckets(output, [9, 11], buckets.negativeSpans, buckets.negativeCounts);
    writeBuckets(output, [12, 14], buckets.positiveSpans, buckets.positiveCounts);
  }
  // Readers treat an empty histogram as an integer histogram, so it must not have float counts. The empty span marks
  // it as native.
  else writeBuckets(output, [12, 14], [{ offset: 0, length: 0 }], []);
}

function writeTotals(output: Output, { count, sum }: FloatHistogram): void {
  writeDouble(output, 4, count);
  writeDouble(output, 2, sum);
}

function writeBuckets(
  output: Output,
  [spanField, countField]: readonly [number, number],
  spans: readonly { readonly offset: number; readonly length: number }[],
  counts: readonly number[],
): void {
  for (const { offset, length } of spans) {
    const span = beginField(output, spanField);
    writeInteger(output, 1, zigzag(offset));
    writeInteger(output, 2, length);
    output.endDelimited(span);
  }
  for (const count of counts) writeDouble(output, countField, count);
}

/** All fields have numbers below 16, so their tags take one byte. */
function writeTag(output: Output, field: number, wireType: number): Output {
  return output.byte((field << 3) | wireType);
}

function beginField(output: Output, field: number): number {
  return writeTag(output, field, BYTES).beginDelimited();
}

function writeString(output: Output, field: number, text: string): void {
  const from = beginField(output, field);
  output.text(text).endDelimited(from);
}

function writeInteger(output: Output, field: number, value: number): void {
  writeTag(output, field, VARINT).varint(value);
}

function writeDouble(output: Output, field: number, value: number): void {
  writeTag(output, field, FIXED64).double(value);
}

/** Returns the integer that stands for an `sint32`. */
function zigzag(value: number): number {
  return ((value << 1) ^ (value >> 31)) >>> 0;
}
