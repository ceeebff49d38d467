import { compress, type Protocol } from '@tandem/remote-write';

import { inflateBody } from './decode-body.ts';

export interface EncodedBody {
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
  readonly #samples: readonly SampleOffsets[];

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

  withTimestamps(timeOf: (recordedMs: number) => number): EncodedBody {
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

/** Shifts all timestamps of a compressed body, as a wrong clock would. Throws if the body is malformed. */
export function shiftTimestamps(protocol: Protocol, body: Uint8Array, byMs: number): Uint8Array {
  const data = Uint8Array.from(inflateBody(body));
  for (const { timeAt, ms } of samplesIn(data, SERIES[protocol])) writeTime(data, timeAt, ms + byMs);
  return compress(data);
}

/** The byte offsets of a sample's fields, and its original timestamp. */
interface SampleOffsets {
  readonly timeAt: number;
  /** −1 if the value is omitted, which means 0. */
  readonly valueAt: number;
  readonly ms: number;
}

function samplesIn(data: Uint8Array, seriesField: number): readonly SampleOffsets[] {
  const samples: SampleOffsets[] = [];
  for (const series of fieldsOf(data, 0, data.length)) {
    if (series.number !== seriesField) continue;
    for (const sample of fieldsOf(data, series.from, series.to)) {
      if (sample.number !== SAMPLE) continue;
      let valueAt = -1;
      for (const { number, from, to } of fieldsOf(data, sample.from, sample.to)) {
        if (number === VALUE) valueAt = from;
        if (number !== TIMESTAMP) continue;
        const ms = varintAt(data, from).value;
        if (to - from !== TIME_BYTES) throw new Error(`cannot shift the timestamp ${ms}`);
        samples.push({ timeAt: from, valueAt, ms });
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
    if (field.to > to) throw new Error('a recorded body ends within a field');
    yield { number: tag.value >>> 3, ...field };
    at = field.to;
  }
}

function valueOf(data: Uint8Array, wireType: number, at: number): { readonly from: number; readonly to: number } {
  if (wireType === 0) return { from: at, to: varintAt(data, at).to };
  if (wireType === 1) return { from: at, to: at + 8 };
  if (wireType === 5) return { from: at, to: at + 4 };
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
  if (rest !== 0) throw new Error(`cannot write the timestamp ${timestampMs} in ${TIME_BYTES} bytes`);
}
