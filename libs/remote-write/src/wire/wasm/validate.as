// These fast checks decide whether a series can pass unchanged. `canonical.ts` validates suspect series exactly, so
// the checks may flag rare valid input but must never pass invalid input.
import * as cursor from './cursor';
import { LIMITS } from './memory';

/** Limits on name bytes, value bytes and label count. */
let longestName: u32 = 0;
let longestValue: u32 = 0;
let maxLabels: u32 = 0;

/** The limit of a help text, a unit and an exemplar's label. It must match `long-texts.ts`. */
export const MAX_TEXT_BYTES: u32 = 0x1_0000;

export function begin(): void {
  longestName = load<u32>(LIMITS);
  longestValue = load<u32>(LIMITS, 4);
  maxLabels = load<u32>(LIMITS, 8);
}

export function isName(from: u32, to: u32): bool {
  return to != from && to - from <= longestName;
}

export function isValue(from: u32, to: u32): bool {
  return to - from <= longestValue;
}

/** A 1.0 body is forwarded unchanged, so it must not contain empty label values. */
export function isNonEmptyValue(from: u32, to: u32): bool {
  return to != from && isValue(from, to);
}

export function isCount(labels: u32): bool {
  return labels <= maxLabels;
}

/** Compares two strings bytewise. It reads past their ends but ignores those bytes. */
@inline
export function isBefore(from: u32, to: u32, otherFrom: u32, otherTo: u32): bool {
  const length = to - from;
  const otherLength = otherTo - otherFrom;
  const both = min<u32>(length, otherLength);
  for (let i: u32 = 0; i < both; i += 16) {
    const same = i8x16.bitmask(i8x16.eq(v128.load(from + i), v128.load(otherFrom + i)));
    if (same == 0xffff) continue;
    const at = i + ctz<u32>(~same);
    return at < both ? load<u8>(from + at) < load<u8>(otherFrom + at) : length < otherLength;
  }
  return length < otherLength;
}

const COUNT_INT: u32 = 0x08;
const COUNT_FLOAT: u32 = 0x11;
const SUM: u32 = 0x19;
const SCHEMA: u32 = 0x20;
const ZERO_THRESHOLD: u32 = 0x29;
const ZERO_INT: u32 = 0x30;
const ZERO_FLOAT: u32 = 0x39;
const NEGATIVE_SPAN: u32 = 0x42;
const NEGATIVE_DELTAS: u32 = 0x4a;
const NEGATIVE_COUNTS: u32 = 0x52;
const POSITIVE_SPAN: u32 = 0x5a;
const POSITIVE_DELTAS: u32 = 0x62;
const POSITIVE_COUNTS: u32 = 0x6a;
const RESET_HINT: u32 = 0x70;
const TIMESTAMP: u32 = 0x78;
const CUSTOM_BOUNDS: u32 = 0x82;
const START_TIMESTAMP: u32 = 0x88;
const SPAN_OFFSET: u32 = 0x08;
const SPAN_LENGTH: u32 = 0x10;
const LOWEST_SCHEMA: i64 = -4;
const HIGHEST_SCHEMA: i64 = 8;
const CUSTOM_BUCKETS: i64 = -53;
/** Limits on buckets per histogram and on a bucket's count keep the sum from overflowing. */
const MAX_BUCKETS: i64 = 65_536;
const LARGEST_COUNT: i64 = 0xffff_ffff_ffff;

let count: i64 = 0;
let inBuckets: i64 = 0;
let isInteger: bool = false;
let isFloat: bool = false;
/** Occurrences of the count and zero count fields. Repeated fields are left to TypeScript. */
let counted: i32 = 0;
let zeroesCounted: i32 = 0;
/** Buckets of both sides. */
let buckets: i64 = 0;
let schema: i64 = 0;
let sum: f64 = 0;
let zeroThreshold: f64 = 0;
let hasZeroes: bool = false;
/** Buckets declared by each side's spans, minus the buckets present. */
let positive: i64 = 0;
let negative: i64 = 0;
let positiveSpans: u32 = 0;
let negativeSpans: u32 = 0;
/** End index of the positive buckets, and whether any of their offsets is negative. */
let reach: i64 = 0;
let isBelow: bool = false;
let bounds: i64 = 0;
let isValid: bool = true;

/** Checks that Prometheus would accept a native histogram, and leaves the cursor after it. */
export function isHistogram(from: u32, to: u32): bool {
  count = inBuckets = schema = positive = negative = reach = bounds = buckets = 0;
  counted = zeroesCounted = 0;
  positiveSpans = negativeSpans = 0;
  sum = zeroThreshold = 0;
  isInteger = isFloat = hasZeroes = isBelow = false;
  isValid = true;
  cursor.moveTo(from);
  while (cursor.at < to) readField(cursor.tag(), to);
  cursor.finish(to);
  if (counted > 1 || zeroesCounted > 1 || buckets > MAX_BUCKETS) return false;
  return isValid && positive == 0 && negative == 0 && areCounts() && areBuckets();
}

function areCounts(): bool {
  if (isFloat) return !isInteger && counted == 1;
  // Observations of NaN are in no bucket.
  return count >= 0 && (sum == sum ? inBuckets == count : inBuckets <= count);
}

function areBuckets(): bool {
  if (schema != CUSTOM_BUCKETS) {
    return schema >= LOWEST_SCHEMA && schema <= HIGHEST_SCHEMA && bounds == 0 && zeroThreshold >= 0;
  }
  return negativeSpans == 0 && !hasZeroes && zeroThreshold == 0 && !isBelow && reach <= bounds + 1;
}

function readField(tag: u32, to: u32): void {
  if (tag == COUNT_INT) {
    isInteger = true;
    counted++;
    count = integer();
  } else if (tag == SUM) sum = double();
  else if (tag == SCHEMA) schema = zigzag();
  else if (tag == ZERO_THRESHOLD) zeroThreshold = double();
  else if (tag == ZERO_INT) {
    isInteger = true;
    zeroesCounted++;
    const zeroes = integer();
    if (zeroes != 0) hasZeroes = true;
    addInteger(zeroes);
  } else if (tag == COUNT_FLOAT) {
    counted++;
    addDouble(double());
  } else if (tag == ZERO_FLOAT) {
    zeroesCounted++;
    const zeroes = double();
    if (zeroes != 0) hasZeroes = true;
    addDouble(zeroes);
  } else if (tag == RESET_HINT || tag == TIMESTAMP || tag == START_TIMESTAMP) cursor.skip(tag, to);
  else if (!readBuckets(tag, to)) {
    isValid = false;
    cursor.skip(tag, to);
  }
}

/** Reads a bucket field, or returns false for any other field. */
function readBuckets(tag: u32, to: u32): bool {
  if (tag == POSITIVE_SPAN) positive += readSpan(positiveSpans++ == 0, cursor.end(to), true);
  else if (tag == NEGATIVE_SPAN) negative += readSpan(negativeSpans++ == 0, cursor.end(to), false);
  else if (tag == POSITIVE_DELTAS) positive -= readDeltas(cursor.end(to));
  else if (tag == NEGATIVE_DELTAS) negative -= readDeltas(cursor.end(to));
  else if (tag == POSITIVE_COUNTS) positive -= readCounts(cursor.end(to));
  else if (tag == NEGATIVE_COUNTS) negative -= readCounts(cursor.end(to));
  else if (tag == CUSTOM_BOUNDS) readBounds(cursor.end(to));
  else return false;
  return true;
}

function addDouble(each: f64): void {
  isFloat = true;
  if (!(each >= 0)) isValid = false;
}

function addInteger(each: i64): void {
  if (each < 0 || each > LARGEST_COUNT) isValid = false;
  else inBuckets += each;
}

/** Reads a bucket span and returns its length. */
function readSpan(isFirst: bool, to: u32, isPositive: bool): i64 {
  let offset: i64 = 0;
  let length: i64 = 0;
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == SPAN_OFFSET) offset = zigzag();
    else if (tag == SPAN_LENGTH) length = integer();
    else cursor.skip(tag, to);
  }
  cursor.finish(to);
  buckets += length;
  if (length > MAX_BUCKETS || (offset < 0 && !isFirst)) isValid = false;
  if (isPositive) {
    reach += offset + length;
    if (offset < 0) isBelow = true;
  }
  return length;
}

function readDeltas(to: u32): i64 {
  isInteger = true;
  let buckets: i64 = 0;
  let each: i64 = 0;
  for (; cursor.at < to; buckets++) {
    each += zigzag();
    addInteger(each);
  }
  cursor.finish(to);
  return buckets;
}

function readCounts(to: u32): i64 {
  const buckets = <i64>((to - cursor.at) >> 3);
  while (cursor.at < to) addDouble(double());
  cursor.finish(to);
  return buckets;
}

function readBounds(to: u32): void {
  let before = -Infinity;
  for (; cursor.at < to; bounds++) {
    const bound = double();
    if (!(bound > before) || bound == Infinity) isValid = false;
    before = bound;
  }
  cursor.finish(to);
}

function double(): f64 {
  const value = load<f64>(cursor.at);
  cursor.moveTo(cursor.at + 8);
  return value;
}

/** Reads a varint. More than eight bytes is too large for a count. */
function integer(): i64 {
  const from = cursor.at;
  let value: i64 = 0;
  for (let i: i64 = 0; i < 8; i++) {
    const byte: i64 = load<u8>(from + <u32>i);
    value |= (byte & 0x7f) << (7 * i);
    if (byte >= 0x80) continue;
    cursor.moveTo(from + <u32>i + 1);
    return value;
  }
  cursor.skip(COUNT_INT, from);
  isValid = false;
  return 0;
}

function zigzag(): i64 {
  const value = integer();
  return (value >> 1) ^ -(value & 1);
}
