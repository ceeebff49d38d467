// The fast path of ingest's scan. It counts ordinary series: those in standard layout that are valid, have only float
// samples, share the first series' cluster and replica, and are not `up`. It stops before any other series, which the
// parser then reads. It builds no lists and rarely branches.
import * as cursor from './cursor';
import { CLUSTER, CLUSTER_NAME, DATA, METRIC_NAME, NONE, REPLICA, REPLICA_NAME, sameBytes, SORT_KEYS, SYMBOL, UP } from './memory';
import { MAX_LABEL_BYTES } from './pairs';
import * as prefix from './prefix';
import * as series from './series';
import * as text from './text';
import * as v2 from './v2';
import * as validate from './validate';

const SERIES_V1: u32 = 0x0a;
const SERIES_V2: u32 = 0x2a;
/** A label in 1.0, and the packed references in 2.0. */
const SERIES_LABELS: u32 = 0x0a;
const SERIES_SAMPLE: u32 = 0x12;
const SERIES_METADATA: u32 = 0x2a;
const LABEL_NAME: u32 = 0x0a;
const LABEL_VALUE: u32 = 0x12;
const SAMPLE_START: u32 = 0x18;
/** The largest varints of one and two bytes. */
const ONE_BYTE: u32 = 0x7f;
const TWO_BYTES: u32 = 0x3fff;
/** The sort key of `__name__`. */
const METRIC_KEY: u32 = 0x5f5f_6e61;

/** Totals of the series counted here. */
export let seriesCount: i32 = 0;
export let samples: i32 = 0;
export let metadata: i32 = 0;
export let oldest: f64 = Infinity;
export let newest: f64 = -Infinity;

let isEnabled: bool = false;
/** The HA labels of the first series, and a bit for each role that a series must have. */
let clusterFrom: u32 = 0;
let clusterLength: u32 = 0;
let replicaFrom: u32 = 0;
let replicaLength: u32 = 0;
let expectedRoles: u32 = 0;
/** The sort keys of the HA label names. */
let clusterKey: u32 = 0;
let replicaKey: u32 = 0;
/** The number of symbols that have a sort key. */
let symbols: u32 = 0;

export function reset(): void {
  seriesCount = samples = metadata = 0;
  oldest = Infinity;
  newest = -Infinity;
  isEnabled = false;
  prefix.reset();
}

/** Takes the parser's current series as the first of a request that ends at `stop`. */
export function begin(isV2: bool, stop: u32): void {
  clusterFrom = series.clusterFrom;
  clusterLength = series.clusterTo - clusterFrom;
  replicaFrom = series.replicaFrom;
  replicaLength = series.replicaTo - replicaFrom;
  if (!series.checks || clusterLength > ONE_BYTE || replicaLength > ONE_BYTE) return;
  expectedRoles = (1 << METRIC_NAME) | (<u32>(clusterFrom != 0) << CLUSTER) | (<u32>(replicaFrom != 0) << REPLICA);
  clusterKey = sortKey(CLUSTER_NAME, text.clusterLength);
  replicaKey = sortKey(REPLICA_NAME, text.replicaLength);
  // In 1.0, a label with a one-byte length must be within the limits without a check.
  isEnabled = isV2 ? indexSymbols(stop - DATA) : validate.isName(0, ONE_BYTE) && validate.isValue(0, ONE_BYTE);
}

/** Stores the symbols' sort keys. Returns false if some combination of symbols could exceed a limit. */
function indexSymbols(requestBytes: u32): bool {
  symbols = min<u32>(v2.known, TWO_BYTES + 1);
  let longest: u32 = 0;
  for (let i: u32 = 0; i < v2.known; i++) {
    const from = load<u32>(v2.symbolsAt + i * SYMBOL);
    const to = load<u32>(v2.symbolsAt + i * SYMBOL, 4);
    longest = max<u32>(longest, to - from);
    if (i < symbols) store<u32>(i * 4, validate.isName(from, to) ? sortKey(from, to - from) : 0, SORT_KEYS);
  }
  return validate.isValue(0, longest) && <u64>longest * requestBytes <= MAX_LABEL_BYTES / 2;
}

/** Returns a name's first four bytes as a number. A greater key means a later name, and an empty name has the key 0. */
@inline
function sortKey(from: u32, length: u32): u32 {
  const word = load<u32>(from) & select<u32>(u32.MAX_VALUE, (1 << (length * 8)) - 1, length > 3);
  return rotr<u32>(word & 0x00ff_00ff, 8) | rotl<u32>(word & 0xff00_ff00, 8);
}

/** Moves the cursor past the ordinary series that follow it. */
export function run(isV2: bool, stop: u32): void {
  if (!isEnabled) return;
  const tag = isV2 ? SERIES_V2 : SERIES_V1;
  let at = cursor.at;
  while (at < stop && load<u8>(at) == tag) {
    const from = varintEnd(at + 1);
    const length = varint(load<u16>(at, 1));
    const to = from + length;
    if (length > TWO_BYTES || to > stop) break;
    const labelsTo = isV2 ? checkReferences(from, to) : checkLabels(from, to);
    if (labelsTo == 0 || !countSamples(isV2, labelsTo, to)) break;
    at = to;
  }
  cursor.moveTo(at);
}

/** Decodes a varint of one or two bytes. A longer one yields more than TWO_BYTES. */
@inline
function varint(bytes: u32): u32 {
  return (bytes & 0x7f) | ((bytes >> 1) & 0x7f80 & <u32>(<i32>(bytes << 24) >> 31));
}

@inline
function varintEnd(at: u32): u32 {
  return at + 1 + (<u32>load<u8>(at) >> 7);
}

/** Returns the end of a 1.0 series' leading labels if they are ordinary, and 0 otherwise. */
function checkLabels(from: u32, stop: u32): u32 {
  let count = prefix.take(from, stop);
  let at = from + prefix.bytes(count);
  // Tags and one-byte lengths are ASCII too, so a whole run of labels is checked at once.
  let uncheckedFrom = at;
  let lastKey = prefix.key(count);
  let lastName = prefix.name(count);
  let roles = prefix.roles(count);
  while (at < stop && load<u8>(at) == SERIES_LABELS) {
    const length: u32 = load<u8>(at, 1);
    let name = at + 4;
    let nameLength: u32 = load<u8>(at, 3);
    if (length <= ONE_BYTE) {
      if (load<u8>(at, 2) != LABEL_NAME) return 0;
      at += 2 + length;
      const valueLength = length - nameLength - 4;
      if (at > stop || <i32>valueLength <= 0) return 0;
      if (<u32>load<u16>(name + nameLength) != (LABEL_VALUE | (valueLength << 8))) return 0;
    } else {
      if (!text.isAscii(uncheckedFrom, at)) return 0;
      nameLength = load<u8>(name++);
      uncheckedFrom = at = checkLongLabel(at, stop);
      if (at == 0) return 0;
    }
    const key = sortKey(name, nameLength);
    if (key <= lastKey) {
      if (count == 0 || !validate.isBefore(lastName, lastName + load<u8>(lastName - 1), name, name + nameLength)) return 0;
    }
    lastKey = key;
    lastName = name;
    const role = key == METRIC_KEY || key == clusterKey || key == replicaKey ? text.roleOf(name, name + nameLength) : NONE;
    if (role != NONE) {
      if (!isExpected(role, varintEnd(name + nameLength + 1), at)) return 0;
      roles |= 1 << role;
    }
    prefix.note(++count, at - from, roles, key, name);
  }
  if (roles != expectedRoles || !validate.isCount(count) || !isAsciiRun(uncheckedFrom, at)) return 0;
  prefix.keep(from, at);
  return at;
}

/** Returns the end of a label with a two-byte length if it is ordinary, and 0 otherwise. */
@inline
function checkLongLabel(at: u32, stop: u32): u32 {
  const length = varint(load<u16>(at, 1));
  const to = at + 3 + length;
  const nameTo = at + 5 + load<u8>(at, 4);
  if (length > TWO_BYTES || to > stop || nameTo >= to) return 0;
  if (load<u8>(at, 3) != LABEL_NAME || load<u8>(nameTo) != LABEL_VALUE) return 0;
  const valueFrom = varintEnd(nameTo + 1);
  if (valueFrom + varint(load<u16>(nameTo, 1)) != to || !validate.isPlainValue(valueFrom, to)) return 0;
  return text.isAscii(at + 4, nameTo) && text.isAscii(valueFrom, to) ? to : 0;
}

@inline
function isAsciiRun(from: u32, to: u32): bool {
  if (to - from < 64) return text.isAscii(from, to);
  let bits = orOf64Bytes(to - 64);
  for (let at = from; at < to - 64; at += 64) bits = v128.or(bits, orOf64Bytes(at));
  return i8x16.bitmask(bits) == 0;
}

@inline
function orOf64Bytes(at: u32): v128 {
  return v128.or(v128.or(v128.load(at), v128.load(at, 16)), v128.or(v128.load(at, 32), v128.load(at, 48)));
}

/** Returns the end of a 2.0 series' first run of references if its labels are ordinary, and 0 otherwise. */
function checkReferences(from: u32, stop: u32): u32 {
  const length: u32 = load<u8>(from, 1);
  const to = from + 2 + length;
  if (load<u8>(from) != SERIES_LABELS || length > ONE_BYTE || to > stop) return 0;
  const table = v2.symbolsAt;
  const first = from + 2;
  let count = prefix.take(first, to);
  let at = first + prefix.bytes(count);
  let lastKey = prefix.key(count);
  let last = prefix.name(count);
  let roles = prefix.roles(count);
  while (at < to) {
    let name: u32 = load<u8>(at++);
    if (name > ONE_BYTE) name = (name & 0x7f) | (<u32>load<u8>(at++) << 7);
    const bytes: u32 = load<u16>(at);
    const value = varint(bytes);
    at += 1 + ((bytes >> 7) & 1);
    if (name >= symbols) return 0;
    if (value >= symbols) return 0;
    const symbol = table + name * SYMBOL;
    const key = load<u32>(name * 4, SORT_KEYS);
    if (key <= lastKey) {
      if (key == 0 || !validate.isBefore(load<u32>(last), load<u32>(last, 4), load<u32>(symbol), load<u32>(symbol, 4))) return 0;
    }
    lastKey = key;
    last = symbol;
    const role = load<i32>(symbol, 8);
    if (role != NONE) {
      if (!isExpected(role, load<u32>(table + value * SYMBOL), load<u32>(table + value * SYMBOL, 4))) return 0;
      roles |= 1 << role;
    }
    prefix.note(++count, at - first, roles, key, symbol);
  }
  if (at != to || roles != expectedRoles || !validate.isCount(count)) return 0;
  prefix.keep(first, to);
  return to;
}

/** Checks the value of a label that has a role. */
@inline
function isExpected(role: i32, from: u32, to: u32): bool {
  const length = to - from;
  if (role == METRIC_NAME) return length != 0 && (length != 2 || load<u16>(from) != UP);
  const expected = role == CLUSTER ? clusterFrom : replicaFrom;
  if (length != (role == CLUSTER ? clusterLength : replicaLength)) return false;
  return from == expected || sameBytes(from, expected, length);
}

/** Counts a series if the rest of it is float samples with present-day timestamps, and in 2.0 metadata. */
function countSamples(isV2: bool, from: u32, stop: u32): bool {
  let at = from;
  let count = 0;
  for (; at < stop && load<u8>(at) == SERIES_SAMPLE; count++) {
    const to = at + 2 + load<u8>(at, 1);
    // Senders omit a value of 0.
    at += select<u32>(11, 2, load<u8>(at, 2) == series.SAMPLE_VALUE);
    const time = load<u64>(at, 1);
    if (load<u8>(at) != series.SAMPLE_TIMESTAMP || !cursor.isSixByteVarint(time)) return false;
    at += 7;
    if (at < to && load<u8>(at) == SAMPLE_START && cursor.isSixByteVarint(load<u64>(at, 1))) at += 7;
    if (at != to) return false;
    // If the parser has to read the series after all, it finds the same times.
    const timeMs = cursor.sixBytes(time);
    if (timeMs < oldest) oldest = timeMs;
    if (timeMs > newest) newest = timeMs;
  }
  if (at != stop) {
    const length: u32 = load<u8>(at, 1);
    if (!isV2 || load<u8>(at) != SERIES_METADATA || length > ONE_BYTE || at + 2 + length != stop) return false;
    cursor.moveTo(at + 2);
    if (length != 0) v2.checkMetadata(stop);
    metadata++;
  }
  seriesCount++;
  samples += count;
  return true;
}
