// The fast path of ingest's scan. It counts ordinary series: those in standard layout that are valid, have only float
// samples, share the first series' cluster and replica, and are not `up`. It stops before any other series, which the
// parser then reads. It builds no lists and rarely branches.
import * as cursor from './cursor';
import { CLUSTER, DATA, METRIC_NAME, NONE, REPLICA, sameBytes, SYMBOL, UP } from './memory';
import * as packed from './packed-refs';
import { MAX_LABEL_BYTES } from './label-pairs';
import * as previous from './previous-labels';
import * as series from './series';
import * as text from './text';
import * as standard from './standard-layout';
import * as v2 from './v2';
import * as validate from './validate';

const SERIES_V1: u32 = 0x0a;
const SERIES_V2: u32 = 0x2a;
const SERIES_LABEL: u32 = 0x0a;

/** Totals of the series counted here. */
export let seriesCount: i32 = 0;
export let samples: i32 = 0;
export let metadata: i32 = 0;
export let oldest: f64 = Infinity;
export let newest: f64 = -Infinity;

let isEnabled: bool = false;
/** The HA labels of the first series, and the sum of `roleBit` that a series must have. */
let clusterFrom: u32 = 0;
let clusterLength: u32 = 0;
let replicaFrom: u32 = 0;
let replicaLength: u32 = 0;
let expectedRoles: u32 = 0;

export function reset(): void {
  seriesCount = samples = metadata = 0;
  oldest = Infinity;
  newest = -Infinity;
  isEnabled = false;
  previous.reset();
}

/** Takes the parser's current series as the first of a request that ends at `stop`. */
export function begin(isV2: bool, stop: u32): void {
  clusterFrom = series.clusterFrom;
  clusterLength = series.clusterTo - clusterFrom;
  replicaFrom = series.replicaFrom;
  replicaLength = series.replicaTo - replicaFrom;
  if (!series.checks || clusterLength > standard.ONE_BYTE || replicaLength > standard.ONE_BYTE) return;
  expectedRoles = roleBit(METRIC_NAME);
  if (clusterFrom != 0) expectedRoles += roleBit(CLUSTER);
  if (replicaFrom != 0) expectedRoles += roleBit(REPLICA);
  isEnabled = !isV2 || areSymbolsShort(stop - DATA);
}

/** A repeated role could carry into the next bit, but its series is unsorted anyway. */
@inline
function roleBit(role: i32): u32 {
  return (1 << role) & ~(1 << NONE);
}

/** Returns false if some combination of symbols could exceed a limit. */
function areSymbolsShort(requestBytes: u32): bool {
  const longest = v2.longest;
  if (longest > validate.MAX_TEXT_BYTES) return false;
  return validate.isValue(0, longest) && <u64>longest * requestBytes <= MAX_LABEL_BYTES / 2;
}

/** Moves the cursor past the ordinary series that follow it. */
export function run(isV2: bool, stop: u32): void {
  if (!isEnabled) return;
  const tag = isV2 ? SERIES_V2 : SERIES_V1;
  let at = cursor.at;
  while (at < stop && load<u8>(at) == tag) {
    const from = standard.contentOf(at);
    const to = standard.endOf(at, stop);
    if (to == 0) break;
    const labelsTo = isV2 ? checkReferences(from, to) : checkLabels(from, to);
    if (labelsTo == 0 || !countSamples(isV2, labelsTo, to)) break;
    at = to;
  }
  cursor.moveTo(at);
}

/** Returns the end of a 1.0 series' leading labels if they are ordinary, and 0 otherwise. */
function checkLabels(from: u32, stop: u32): u32 {
  let at = from;
  previous.start();
  while (true) {
    // A run of the previous series' labels was checked there, except for its order after the label before it.
    const isInOrder = at == from || follows(at, previous.key());
    const same = previous.takeSame(at, stop) & 0xffff;
    if (same != 0 && !isInOrder) return 0;
    at += same;
    if (at == stop || load<u8>(at) != SERIES_LABEL) break;
    const key = standard.shortKey(at);
    if (previous.key() < key) {
      previous.drop();
      continue;
    }
    const to = standard.labelEnd(at, stop);
    if (to == 0 || (at != from && !follows(at, key))) return 0;
    const roles = checkLabel(at, to);
    if (roles < 0) return 0;
    if (previous.key() == key) previous.drop();
    previous.add(to - at, key, roles);
    at = to;
  }
  if (i32x4.extract_lane(previous.totals, 2) != expectedRoles || !validate.isCount(previous.count())) return 0;
  previous.keep(from);
  return at;
}

/** Checks that a label with this key sorts after the one before it. */
@inline
function follows(label: u32, key: u32): bool {
  return key > previous.lastKey() || isNameBefore(label - previous.lastSize(), label);
}

function isNameBefore(label: u32, other: u32): bool {
  return validate.isBefore(
    standard.nameFrom(label),
    standard.nameTo(label),
    standard.nameFrom(other),
    standard.nameTo(other),
  );
}

/** Returns the role bit of an ordinary 1.0 label, or else -1. */
@inline
function checkLabel(label: u32, to: u32): i32 {
  const nameFrom = standard.nameFrom(label);
  const nameTo = standard.nameTo(label);
  const valueFrom = standard.contentOf(nameTo);
  if (!validate.isName(nameFrom, nameTo) || !validate.isNonEmptyValue(valueFrom, to)) return -1;
  // A value's tag and one-byte length are ASCII too.
  const isAscii =
    valueFrom == nameTo + 2 ? text.isAscii(nameFrom, to) : text.isAscii(nameFrom, nameTo) && text.isAscii(valueFrom, to);
  return isAscii ? checkRole(text.roleOf(nameFrom, nameTo), valueFrom, to) : -1;
}

/** Returns the end of a 2.0 series' first run of references if its labels are ordinary, and 0 otherwise. */
function checkReferences(from: u32, stop: u32): u32 {
  const to = packed.read(from, stop);
  const sum = <u32>i32x4.extract_lane(packed.totals, 1);
  if (to == 0 || sum % packed.ONE_LABEL != expectedRoles || !validate.isCount(sum / packed.ONE_LABEL)) return 0;
  return packed.areKeysSorted || areNamesSorted(from + 2, to) ? to : 0;
}

/** Compares the names in full, for those that begin with the same eight bytes. */
function areNamesSorted(from: u32, to: u32): bool {
  let last: u32 = 0;
  for (let at = from; at < to; ) {
    const name = v2.symbolsAt + standard.varint(load<u16>(at)) * SYMBOL;
    if (last != 0 && !validate.isBefore(load<u32>(last), load<u32>(last, 4), load<u32>(name), load<u32>(name, 4))) {
      return false;
    }
    last = name;
    at += 1 + (<u32>load<u8>(at) >> 7);
    at += 1 + (<u32>load<u8>(at) >> 7);
  }
  return true;
}

/** Returns the role bit of an ordinary 2.0 label, or else -1. */
export function checkPair(name: u32, value: u32): i32 {
  const nameSymbol = v2.symbolsAt + name * SYMBOL;
  const valueSymbol = v2.symbolsAt + value * SYMBOL;
  if (!validate.isName(load<u32>(nameSymbol), load<u32>(nameSymbol, 4))) return -1;
  return checkRole(load<i32>(nameSymbol, 8), load<u32>(valueSymbol), load<u32>(valueSymbol, 4));
}

export function keyOfSymbol(name: u32): u64 {
  const symbol = v2.symbolsAt + name * SYMBOL;
  // The keys are compared as signed numbers.
  return standard.sortKey(load<u32>(symbol), load<u32>(symbol, 4)) >> 1;
}

/** Returns a label's role bit, or -1 if its value is not the expected one. */
@inline
function checkRole(role: i32, from: u32, to: u32): i32 {
  if (role == NONE) return 0;
  const length = to - from;
  if (role == METRIC_NAME) return length != 0 && (length != 2 || load<u16>(from) != UP) ? roleBit(role) : -1;
  if (length != (role == CLUSTER ? clusterLength : replicaLength)) return -1;
  return sameBytes(from, role == CLUSTER ? clusterFrom : replicaFrom, length) ? roleBit(role) : -1;
}

/** Counts a series if the rest of it is float samples with present-day timestamps, and in 2.0 metadata. */
@inline
function countSamples(isV2: bool, from: u32, stop: u32): bool {
  let at = from;
  let count = 0;
  for (; at < stop && load<u8>(at) == standard.SERIES_SAMPLE; count++) {
    at = standard.sampleEnd(at, stop);
    if (at == 0) return false;
    // If the parser has to read the series after all, it finds the same times.
    if (standard.timeMs < oldest) oldest = standard.timeMs;
    if (standard.timeMs > newest) newest = standard.timeMs;
  }
  if (at != stop) {
    if (!isV2 || !packed.isMetadata(at, stop)) return false;
    metadata++;
  }
  seriesCount++;
  samples += count;
  return true;
}
