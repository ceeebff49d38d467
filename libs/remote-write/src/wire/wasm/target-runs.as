// Lists the runs of neighbouring samples that belong to one target, or have one name. `target-runs.ts` says what a
// target is. This reads no more of a series than that takes.
import * as batch from './batch';
import * as cursor from './cursor';
import { fail, LISTED, REPLICA, sameBytes, SYMBOL, UP } from './memory';
import { REFERENCE } from './problem';
import * as text from './text';
import * as v2 from './v2';

const SERIES_V1: u32 = 0x0a;
const SERIES_V2: u32 = 0x2a;
const SERIES_LABELS: u32 = 0x0a;
const SERIES_REF: u32 = 0x08;
const SERIES_SAMPLE: u32 = 0x12;
const SAMPLE_VALUE: u32 = 0x09;
const SAMPLE_TIMESTAMP: u32 = 0x10;
const STALE_MARKER: u64 = 0x7ff0_0000_0000_0002;
const HISTOGRAM_V1: u32 = 0x22;
const HISTOGRAM_V2: u32 = 0x1a;
const LABEL_NAME: u32 = 0x0a;
const LABEL_VALUE: u32 = 0x12;

/** The lowest two bits of a key. They must match `target-runs.ts`. */
const SERIES_KIND: u64 = 0;
const UP_KIND: u64 = 1;
const REPORT_KIND: u64 = 2;

/** What a run counts. They must match `target-runs.ts`. */
const SAMPLES_OF_TARGET: i32 = 0;
const SERIES_OF_TARGET: i32 = 1;
const SAMPLES_OF_NAME: i32 = 2;
const SERIES_OF_NAME: i32 = 3;

/** A run is listed as four doubles: its key, its count, the timestamp of all its samples or NaN, and their content. */
const RUN: u32 = 32;
/** The content of some samples is the highest of theirs. The numbers must match `target-runs.ts`. */
const MARKER: f64 = 0;
const ZERO: f64 = 1;
const VALUE: f64 = 2;

/** Many 2.0 series can share one huge symbol, so only this much of a value counts. */
const MAX_HASHED: u32 = 512;

/** The values of the current series' labels, as their address and, in the upper half, their length. */
let name: u64 = 0;
let job: u64 = 0;
let instance: u64 = 0;
let path: u64 = 0;
/** The timestamp and content of the current series' samples. */
let timestamp: f64 = 0;
let content: f64 = 0;
/** The name of a 2.0 label whose value has yet to come, as the address of its symbol. */
let pendingName: u32 = 0;

/** The values that were hashed last. */
let lastJob: u64 = 0;
let lastInstance: u64 = 0;
let lastPath: u64 = 0;
let lastHash: u64 = 0;

/** Fills a batch that has room for `most` samples with runs. Returns how many there are. */
export function list(isV2: bool, stop: u32, most: u32, mode: i32): i32 {
  const enough = batch.listAt + most * LISTED;
  let listed = batch.listAt;
  lastJob = 0;
  while (cursor.at < stop && listed + RUN <= enough) {
    const tag = cursor.tag();
    if (tag != (isV2 ? SERIES_V2 : SERIES_V1)) {
      cursor.skip(tag, stop);
      continue;
    }
    const samples = readSeries(isV2, cursor.end(stop), mode);
    const count = mode == SERIES_OF_TARGET || mode == SERIES_OF_NAME ? 1 : samples;
    if (count == 0) continue;
    const key = <f64>(mode >= SAMPLES_OF_NAME ? keyOf(hash(0, name), SERIES_KIND) : keyOfSeries());
    if (listed == batch.listAt || load<f64>(listed - RUN) != key) {
      store<f64>(listed, key);
      store<f64>(listed, 0, 8);
      store<f64>(listed, timestamp, 16);
      store<f64>(listed, MARKER, 24);
      listed += RUN;
    }
    const run = listed - RUN;
    store<f64>(run, load<f64>(run, 8) + <f64>count, 8);
    if (load<f64>(run, 16) != timestamp) store<f64>(run, NaN, 16);
    if (load<f64>(run, 24) < content) store<f64>(run, content, 24);
  }
  return <i32>((listed - batch.listAt) / RUN);
}

/** Notes the labels that name a series' target, and returns the number of its samples. */
function readSeries(isV2: bool, to: u32, mode: i32): u32 {
  name = job = instance = path = 0;
  content = MARKER;
  pendingName = 0;
  let samples: u32 = 0;
  if (!isV2) cursor.moveTo(readShortLabels(cursor.at, to, mode));
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == SERIES_LABELS) {
      if (mode >= SAMPLES_OF_NAME && name != 0) cursor.moveTo(cursor.end(to));
      else if (isV2) readReferences(cursor.end(to));
      else readLabel(cursor.end(to));
    } else if (tag == SERIES_SAMPLE && mode == SAMPLES_OF_TARGET) {
      const own = readSample(cursor.end(to));
      timestamp = samples++ == 0 || own == timestamp ? own : NaN;
    } else if (tag == SERIES_SAMPLE || tag == (isV2 ? HISTOGRAM_V2 : HISTOGRAM_V1)) {
      samples++;
      timestamp = NaN;
      cursor.moveTo(cursor.end(to));
    } else if (isV2 && tag == SERIES_REF) noteReference(cursor.uint32());
    else cursor.skip(tag, to);
  }
  cursor.finish(to);
  return samples;
}

/** Reads the leading 1.0 labels that are a short name and then a short value, and returns their end. */
@inline
function readShortLabels(from: u32, to: u32, mode: i32): u32 {
  let at = from;
  while (at < to) {
    const head = load<u32>(at);
    const end = at + 2 + ((head >> 8) & 0x7f);
    if ((head & 0x80ff_80ff) != (SERIES_LABELS | (LABEL_NAME << 16)) || end > to) break;
    if (mode == SERIES_OF_NAME && name != 0) return to;
    if (mode != SAMPLES_OF_NAME || name == 0) {
      const nameTo = at + 4 + (head >> 24);
      if (nameTo + 2 > end || <u32>load<u16>(nameTo) != (LABEL_VALUE | ((end - nameTo - 2) << 8))) break;
      const length = head >> 24;
      if (length == 8 || length == 3 || length == 12) noteLabel(at + 4, nameTo, spanOf(nameTo + 2, end));
    }
    at = end;
  }
  return at;
}

/** Notes a sample's content, and returns its timestamp. */
@inline
function readSample(to: u32): f64 {
  let bits: u64 = 0;
  let own: f64 = 0;
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == SAMPLE_TIMESTAMP) own = cursor.int64();
    else if (tag == SAMPLE_VALUE) {
      bits = load<u64>(cursor.at);
      cursor.moveTo(cursor.at + 8);
    } else cursor.skip(tag, to);
  }
  cursor.finish(to);
  if (bits << 1 != 0 && bits != STALE_MARKER) content = VALUE;
  else if (bits != STALE_MARKER && content == MARKER) content = ZERO;
  return own;
}

function readLabel(to: u32): void {
  let nameFrom: u32 = 0;
  let nameTo: u32 = 0;
  let value: u64 = 0;
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag != LABEL_NAME && tag != LABEL_VALUE) {
      cursor.skip(tag, to);
      continue;
    }
    const end = cursor.end(to);
    if (tag == LABEL_VALUE) value = spanOf(cursor.at, end);
    else {
      nameFrom = cursor.at;
      nameTo = end;
    }
    cursor.moveTo(end);
  }
  cursor.finish(to);
  noteLabel(nameFrom, nameTo, value);
}

@inline
function readReferences(to: u32): void {
  while (cursor.at < to) noteReference(cursor.uint32());
  cursor.finish(to);
}

@inline
function noteReference(reference: u32): void {
  if (reference >= v2.known) fail(REFERENCE, <i32>reference, <i32>v2.known);
  const symbol = v2.symbolsAt + reference * SYMBOL;
  const nameSymbol = pendingName;
  pendingName = nameSymbol == 0 ? symbol : 0;
  if (nameSymbol == 0) return;
  noteLabel(load<u32>(nameSymbol), load<u32>(nameSymbol, 4), spanOf(load<u32>(symbol), load<u32>(symbol, 4)));
}

/** An empty value counts as a missing label. */
@inline
function spanOf(from: u32, to: u32): u64 {
  return from == to ? 0 : <u64>from | (<u64>min<u32>(to - from, MAX_HASHED) << 32);
}

/** The names are compared as little-endian words: `__name__`, `instance`, `job` and `metrics_path`. */
@inline
function noteLabel(from: u32, to: u32, value: u64): void {
  const length = to - from;
  const word = load<u64>(from);
  if (length == 8) {
    if (word == 0x5f5f_656d_616e_5f5f) name = value;
    else if (word == 0x6563_6e61_7473_6e69 && isShared(from, to)) instance = value;
  } else if (length == 3) {
    if ((word & 0xff_ffff) == 0x62_6f6a && isShared(from, to)) job = value;
  } else if (length == 12 && word == 0x5f73_6369_7274_656d && load<u32>(from, 8) == 0x6874_6170 && isShared(from, to)) {
    path = value;
  }
}

/** The replica label names no target, whatever it is called. */
@inline
function isShared(from: u32, to: u32): bool {
  return to - from != text.replicaLength || text.roleOf(from, to) != REPLICA;
}

/** Returns a key of 48 bits. */
function keyOfSeries(): u64 {
  const from = <u32>name;
  const length = <u32>(name >> 32);
  const word = load<u64>(from);
  // `ALERTS` and `ALERTS_FOR_STATE` are one result.
  if (length >= 6 && (word & 0xffff_ffff_ffff) == 0x5354_5245_4c41) return keyOf(hash(0, spanOf(from, from + 6)), SERIES_KIND);
  const isScrapes = length > 7 && (word & 0xff_ffff_ffff_ffff) == 0x5f_6570_6172_6373;
  const kind = length == 2 && <u16>word == UP ? UP_KIND : isScrapes ? REPORT_KIND : SERIES_KIND;
  if (job == 0 || instance == 0 || hasColon(from, from + length)) return keyOf(hash(0, name), kind);
  if (!isSame(job, lastJob) || !isSame(instance, lastInstance) || !isSame(path, lastPath)) {
    lastHash = hash(hash(hash(1, job), instance), path);
    lastJob = job;
    lastInstance = instance;
    lastPath = path;
  }
  return keyOf(lastHash, kind);
}

@inline
function keyOf(hashed: u64, kind: u64): u64 {
  return ((hashed >> 18) << 2) | kind;
}

@inline
function isSame(one: u64, other: u64): bool {
  return one == other || (one >> 32 == other >> 32 && sameBytes(<u32>one, <u32>other, <u32>(one >> 32)));
}

/** This reads past the end of the text but ignores those bytes. */
@inline
function hasColon(from: u32, to: u32): bool {
  const colons = i8x16.splat(0x3a);
  let at = from;
  for (; at + 16 <= to; at += 16) if (v128.any_true(i8x16.eq(v128.load(at), colons))) return true;
  return (i8x16.bitmask(i8x16.eq(v128.load(at), colons)) & ((1 << (to - at)) - 1)) != 0;
}

/** Keys are stored in headers and choose shards, so this must never change. */
function hash(seed: u64, span: u64): u64 {
  const to = <u32>span + <u32>(span >> 32);
  let at = <u32>span;
  let hashed = mix(seed ^ (span >> 32));
  for (; at + 8 <= to; at += 8) hashed = mix(hashed ^ load<u64>(at));
  return mix(hashed ^ (load<u64>(at) & ((<u64>1 << (<u64>(to - at) * 8)) - 1)));
}

/** The step of SplitMix64. */
@inline
function mix(word: u64): u64 {
  let mixed = word + 0x9e37_79b9_7f4a_7c15;
  mixed = (mixed ^ (mixed >> 30)) * 0xbf58_476d_1ce4_e5b9;
  mixed = (mixed ^ (mixed >> 27)) * 0x94d0_49bb_1331_11eb;
  return mixed ^ (mixed >> 31);
}
