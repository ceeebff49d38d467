import { compress, type Protocol } from '@tandem/remote-write';

export interface StampedBody {
  /** Snappy block. */
  readonly value: Uint8Array;
  readonly samples: number;
  readonly minTimestampMs: number;
  readonly maxTimestampMs: number;
}

/** Every timestamp from 1971 to 2109 is a varint of this length, so it can be overwritten in place. */
const TIME_BYTES = 6;
const SERIES: Readonly<Record<Protocol, number>> = { v1: 1, v2: 5 };
const SAMPLE = 2;
const VALUE = 1;
const TIMESTAMP = 2;

/** A remote-write body whose timestamps and values can be overwritten. All other bytes stay as they were sent. */
export class TimedBody {
  readonly raw: Uint8Array;
  readonly #samples: readonly SamplePlace[];

  /** Throws if the body is malformed or has no samples. */
  constructor(protocol: Protocol, raw: Uint8Array) {
    this.raw = Uint8Array.from(raw);
    this.#samples = samplesIn(this.raw, SERIES[protocol]);
    if (this.#samples.length === 0) throw new Error('a recorded body has no samples');
  }

  get samples(): number {
    return this.#samples.length;
  }

  /** The oldest recorded timestamp. */
  get fromMs(): number {
    return this.#samples.reduce((least, { ms }) => Math.min(least, ms), Infinity);
  }

  /** The newest recorded timestamp. */
  get toMs(): number {
    return this.#samples.reduce((most, { ms }) => Math.max(most, ms), -Infinity);
  }

  /** Sets each sample's value by its index. Throws a RangeError if the encoding omits a value. */
  setValues(valueOf: (sample: number) => number): void {
    const view = new DataView(this.raw.buffer, this.raw.byteOffset, this.raw.byteLength);
    for (const [sample, { valueAt }] of this.#samples.entries()) view.setFloat64(valueAt, valueOf(sample), true);
  }

  stamp(timeOf: (recordedMs: number) => number): StampedBody {
    let minTimestampMs = Infinity;
    let maxTimestampMs = -Infinity;
    for (const { timeAt, ms } of this.#samples) {
      const timestampMs = timeOf(ms);
      writeTime(this.raw, timeAt, timestampMs);
      minTimestampMs = Math.min(minTimestampMs, timestampMs);
      maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    }
    return { value: compress(this.raw), samples: this.samples, minTimestampMs, maxTimestampMs };
  }
}

/** The byte offsets of a sample's fields, and its original timestamp. */
interface SamplePlace {
  readonly timeAt: number;
  /** −1 if the value is omitted, which means 0. */
  readonly valueAt: number;
  readonly ms: number;
}

function samplesIn(data: Uint8Array, seriesField: number): readonly SamplePlace[] {
  const samples: SamplePlace[] = [];
  for (const series of fieldsOf(data, 0, data.length)) {
    if (series.number !== seriesField) continue;
    for (const sample of fieldsOf(data, series.from, series.to)) {
      if (sample.number !== SAMPLE) continue;
      let valueAt = -1;
      for (const { number, from, to } of fieldsOf(data, sample.from, sample.to)) {
        if (number === VALUE) valueAt = from;
        if (number === TIMESTAMP && to - from === TIME_BYTES) {
          samples.push({ timeAt: from, valueAt, ms: varintAt(data, from).value });
        }
      }
    }
  }
  return samples;
}

interface Field {
  readonly number: number;
  /** The byte range of the value, without its length prefix. */
  readonly from: number;
  readonly to: number;
}

function* fieldsOf(data: Uint8Array, from: number, to: number): Generator<Field> {
  for (let at = from; at < to;) {
    const tag = varintAt(data, at);
    const field = valueOf(data, tag.value & 7, tag.to);
    yield { number: tag.value >>> 3, ...field };
    at = field.to;
  }
}

function valueOf(data: Uint8Array, wireType: number, at: number): { readonly from: number; readonly to: number } {
  if (wireType === 0) return { from: at, to: varintAt(data, at).to };
  if (wireType === 1) return { from: at, to: at + 8 };
  if (wireType !== 2) throw new Error(`a recorded body has a field of wire type ${wireType}`);
  const length = varintAt(data, at);
  return { from: length.to, to: length.to + length.value };
}

function varintAt(data: Uint8Array, from: number): { readonly value: number; readonly to: number } {
  let value = 0;
  for (let at = from, scale = 1; at < data.length; at++, scale *= 128) {
    const byte = data[at] ?? 0;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return { value, to: at + 1 };
  }
  throw new Error('a recorded body ends within a number');
}

function writeTime(data: Uint8Array, at: number, timestampMs: number): void {
  let rest = timestampMs;
  for (let i = 0; i < TIME_BYTES; i++) {
    data[at + i] = (rest % 128) | (i < TIME_BYTES - 1 ? 0x80 : 0);
    rest = Math.floor(rest / 128);
  }
}
