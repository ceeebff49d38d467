// Reads protobuf. Every length and message end is checked, so reads never go beyond the padding after the request.
import { DATA, fail } from './memory';
import { FIELD_ZERO, LENGTH, LONG_VARINT, MANY_FIELDS, OVER_32_BITS, OVER_64_BITS, RUNS_PAST, TIMESTAMP, WIRE_TYPE } from './problem';

/** Address of the next byte. */
export let at: u32 = 0;

export function moveTo(address: u32): void {
  at = address;
}

/** Ingest limits fields other than labels and samples, which take two bytes each and compress to almost nothing. */
let budget: u32 = u32.MAX_VALUE;

export function setBudget(isBounded: bool): void {
  budget = isBounded ? 4_000_000 : u32.MAX_VALUE;
}

export function spend(): void {
  if (budget-- == 0) fail(MANY_FIELDS);
}

function byte(): u32 {
  const value = load<u8>(at);
  at++;
  return value;
}

/** Reads a varint of at most 32 bits. */
@inline
export function uint32(): u32 {
  const first = byte();
  return first < 0x80 ? first : longUint32(first);
}

function longUint32(first: u32): u32 {
  let value = first & 0x7f;
  for (let shift: u32 = 7; shift < 28; shift += 7) {
    const next = byte();
    value |= (next & 0x7f) << shift;
    if (next < 0x80) return value;
  }
  const last = byte();
  if (last > 0x0f) fail(OVER_32_BITS, <i32>(at - 1 - DATA));
  return value | (last << 28);
}

/** Reads a tag: field number << 3 | wire type. */
@inline
export function tag(): u32 {
  const value = uint32();
  if (value < 8) fail(FIELD_ZERO, <i32>(at - 1 - DATA));
  return value;
}

/** Reads a length prefix and returns the field's end, which must not exceed `stop`. */
@inline
export function end(stop: u32): u32 {
  const length = uint32();
  if (at > stop || length > <u32>(stop - at)) fail(LENGTH, <i32>(at - DATA), <i32>length);
  return at + length;
}

/** Skips a field's value. */
export function skip(tagged: u32, stop: u32): void {
  spend();
  pass(tagged, stop);
}

/** Like `skip`, but free of the budget. */
@inline
export function pass(tagged: u32, stop: u32): void {
  switch (tagged & 7) {
    case 0:
      skipVarint();
      break;
    case 1:
      at += 8;
      break;
    case 2:
      at = end(stop);
      break;
    case 5:
      at += 4;
      break;
    default:
      fail(WIRE_TYPE, <i32>(at - DATA), <i32>(tagged & 7));
  }
}

/** Checks that the message that ends at `stop` was read to its end and no further. */
@inline
export function finish(stop: u32): void {
  if (at != stop) fail(RUNS_PAST, <i32>(stop - DATA));
}

function skipVarint(): void {
  for (let i = 0; i < 10; i++) if (byte() < 0x80) return;
  fail(LONG_VARINT, <i32>(at - 1 - DATA));
}

/** This bound keeps the difference of any two timestamps a safe integer. */
const LARGEST: i64 = 0xf_ffff_ffff_ffff;

/** Reads a signed 64-bit varint within ±2^52. */
export function int64(): f64 {
  const word = load<u64>(at);
  if (!isSixByteVarint(word)) return longInt64();
  at += 6;
  return sixBytes(word);
}

/** Checks for a six-byte varint, which is the size of present-day timestamps. */
export function isSixByteVarint(word: u64): bool {
  return (word & 0x0000_8080_8080_8080) == 0x0000_0080_8080_8080;
}

@inline
export function sixBytes(word: u64): f64 {
  return <f64>(
    ((word & 0x7f) |
      ((word >> 1) & 0x3f80) |
      ((word >> 2) & 0x1f_c000) |
      ((word >> 3) & 0xfe0_0000) |
      ((word >> 4) & 0x7_f000_0000) |
      ((word >> 5) & 0x3f8_0000_0000))
  );
}

function longInt64(): f64 {
  let value: u64 = 0;
  let shift: u64 = 0;
  let next: u64 = 0x80;
  for (; shift < 63 && next >= 0x80; shift += 7) {
    next = byte();
    value |= (next & 0x7f) << shift;
  }
  if (next >= 0x80) {
    const tenth: u64 = byte();
    if (tenth > 1) fail(OVER_64_BITS, <i32>(at - 1 - DATA));
    value |= tenth << 63;
  }
  const signed = <i64>value;
  if (signed > LARGEST || signed < -LARGEST) fail(TIMESTAMP);
  return <f64>signed;
}
