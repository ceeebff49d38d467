// Reads fields in the layout that Prometheus writes, for the fast paths. Whatever these functions decline is left to
// the parser, so they never fail.
import * as cursor from './cursor';
import { SAMPLE_TIMESTAMP, SAMPLE_VALUE } from './series';

/** The largest varints of one and two bytes. */
export const ONE_BYTE: u32 = 0x7f;
export const TWO_BYTES: u32 = 0x3fff;

const LABEL_NAME: u32 = 0x0a;
const LABEL_VALUE: u32 = 0x12;
export const SERIES_SAMPLE: u32 = 0x12;
const SAMPLE_START: u32 = 0x18;

/** Decodes a varint of one or two bytes. A longer one yields more than TWO_BYTES. */
@inline
export function varint(bytes: u32): u32 {
  return (bytes & 0x7f) | ((bytes >> 1) & 0x7f80 & <u32>(<i32>(bytes << 24) >> 31));
}

/** Returns the start of a field's content, if its length has one or two bytes. */
@inline
export function contentOf(field: u32): u32 {
  return field + 2 + (<u32>load<u8>(field, 1) >> 7);
}

/** Returns the end of a field that is shorter than 16 KiB and ends by `stop`, or else 0. */
@inline
export function endOf(field: u32, stop: u32): u32 {
  const length = varint(load<u16>(field, 1));
  const to = contentOf(field) + length;
  return length > TWO_BYTES || to > stop ? 0 : to;
}

/** Returns the end of a 1.0 label that has a short name and then a value, or else 0. */
@inline
export function labelEnd(field: u32, stop: u32): u32 {
  const to = endOf(field, stop);
  const value = nameTo(field);
  if (value >= to || (load<u16>(contentOf(field)) & 0x80ff) != LABEL_NAME) return 0;
  return load<u8>(value) == LABEL_VALUE && endOf(value, to) == to ? to : 0;
}

@inline
export function nameFrom(label: u32): u32 {
  return contentOf(label) + 2;
}

/** The value's field begins here. */
@inline
export function nameTo(label: u32): u32 {
  const from = nameFrom(label);
  return from + load<u8>(from - 1);
}

/** Returns a name's first eight bytes as a number. A greater key means a later name. */
@inline
export function sortKey(from: u32, to: u32): u64 {
  const length: u64 = to - from;
  return bswap<u64>(load<u64>(from) & select<u64>(u64.MAX_VALUE, (<u64>1 << (length * 8)) - 1, length > 7));
}

/** Works like `sortKey` on the first four bytes of a label's name, and stays below 2^31. */
@inline
export function shortKey(label: u32): u32 {
  const from = nameFrom(label);
  const length: u32 = load<u8>(from - 1);
  return bswap<u32>(load<u32>(from) & select<u32>(u32.MAX_VALUE, (1 << (length * 8)) - 1, length > 3)) >> 1;
}

/** The timestamp of the sample that `sampleEnd` has last accepted, and its field. */
export let timeMs: f64 = 0;
let timeField: u64 = u64.MAX_VALUE;

/** Returns the end of a float sample with a present-day timestamp, or else 0. */
@inline
export function sampleEnd(field: u32, stop: u32): u32 {
  const to = field + 2 + load<u8>(field, 1);
  if (to > stop || load<u8>(field) != SERIES_SAMPLE) return 0;
  // Senders omit a value of 0.
  let at = field + select<u32>(11, 2, load<u8>(field, 2) == SAMPLE_VALUE);
  const bytes = load<u64>(at) << 8;
  // The samples of a scrape share their timestamp.
  if (bytes != timeField) {
    if (load<u8>(at) != SAMPLE_TIMESTAMP || !cursor.isSixByteVarint(bytes >> 16)) return 0;
    timeField = bytes;
    timeMs = cursor.sixBytes(bytes >> 16);
  }
  at += 7;
  if (at < to && load<u8>(at) == SAMPLE_START && cursor.isSixByteVarint(load<u64>(at, 1))) at += 7;
  return at == to ? to : 0;
}

/** Returns the bits of the value of a sample that `sampleEnd` has accepted. */
@inline
export function valueBits(field: u32): u64 {
  return select<u64>(load<u64>(field, 3), 0, load<u8>(field, 2) == SAMPLE_VALUE);
}
