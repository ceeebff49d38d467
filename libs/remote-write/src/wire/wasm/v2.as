// Parses an `io.prometheus.write.v2.Request`.
import * as cursor from './cursor';
import { CHECK_SERIES, CHECK_UTF8, DATA, fail, offset, REQUEST, SERIES, SYMBOL } from './memory';
import { ODD_EXEMPLAR, ODD_REFERENCES, REFERENCE, SYMBOL_ZERO } from './problem';
import * as expansion from './expansion';
import * as nameOrder from './name-order';
import * as capacity from './capacity';
import * as pairs from './label-pairs';
import * as runs from './ref-runs';
import * as series from './series';
import * as validate from './validate';
import * as text from './text';

const REQUEST_SYMBOL: u32 = 0x22;
const REQUEST_SERIES: u32 = 0x2a;
const SERIES_REFS: u32 = 0x0a;
const SERIES_REF: u32 = 0x08;
const SERIES_SAMPLE: u32 = 0x12;
const SERIES_HISTOGRAM: u32 = 0x1a;
const SERIES_EXEMPLAR: u32 = 0x22;
const SERIES_METADATA: u32 = 0x2a;
const METADATA_TYPE: u32 = 0x08;
const METADATA_HELP: u32 = 0x18;
const METADATA_UNIT: u32 = 0x20;

let walkFlags: i32 = 0;
export let symbolsAt: u32 = 0;
/** Number of symbols. */
export let known: u32 = 0;
/** Bytes of the longest symbol. */
export let longest: u32 = 0;
/** End of the current series' references, alternating name and value. The leading entries come from `pairs`. */
let refs: u32 = 0;
/** Whether the label names are sorted, and whether any were read outside the fast path. */
let areOrdered: bool = true;
let hasOthers: bool = false;
/** Span of the name reference read last, whose value reference has yet to come. */
let nameFrom: u32 = 0;
let nameTo: u32 = 0;

/** Allocates the symbol table and the reference and run lists, and returns their end. */
export function allocate(address: u64, symbols: u32, references: u32, maxRuns: u32): u64 {
  symbolsAt = <u32>address;
  return runs.allocate(pairs.allocate(address + <u64>symbols * SYMBOL, symbols, references), maxRuns);
}

/** Collects the symbols, which may follow series, and rewinds. */
export function begin(flags: i32, stop: u32, copied: u32): void {
  walkFlags = flags;
  known = longest = 0;
  hasOthers = false;
  while (cursor.at < stop) {
    const tag = cursor.tag();
    if (tag == REQUEST_SERIES && !capacity.hasLateSymbols) {
      // No symbols follow.
      cursor.moveTo(stop);
      break;
    }
    if (tag != REQUEST_SYMBOL) {
      cursor.skip(tag, stop);
      continue;
    }
    const to = cursor.end(stop);
    if (flags & CHECK_UTF8) text.requireUtf8(cursor.at, to);
    addSymbol(cursor.at, to);
    cursor.moveTo(to);
  }
  cursor.finish(stop);
  if (flags & CHECK_SERIES) expansion.check(stop, symbolsAt, known, longest);
  cursor.moveTo(DATA);
  pairs.begin(flags, symbolsAt, known, copied);
  store<i32>(REQUEST, <i32>symbolsAt, 16);
  store<i32>(REQUEST, <i32>known, 20);
  store<i32>(REQUEST, <i32>pairs.refsAt, 24);
  if (known > 0 && load<u32>(symbolsAt) != load<u32>(symbolsAt, 4)) fail(SYMBOL_ZERO);
}

function addSymbol(from: u32, to: u32): void {
  const symbol = symbolsAt + known * SYMBOL;
  store<i32>(symbol, <i32>from);
  store<i32>(symbol, <i32>to, 4);
  store<i32>(symbol, text.roleOf(from, to), 8);
  store<i32>(symbol, 0, 12);
  known++;
  longest = max<u32>(longest, to - from);
}

/** Moves to the next series (1); 0 at the end. */
export function next(stop: u32): i32 {
  while (cursor.at < stop) {
    const from = cursor.at;
    const length: u32 = load<u8>(from, 1);
    if (load<u8>(from) == REQUEST_SERIES && length <= 0x7f && length + 2 <= stop - from) {
      cursor.moveTo(from + 2);
      readSeries(from, from + 2 + length);
      return 1;
    }
    const tag = cursor.tag();
    if (tag == REQUEST_SERIES) {
      readSeries(from, cursor.end(stop));
      return 1;
    }
    cursor.skip(tag, stop);
  }
  return 0;
}

/** Publishes the reference count for JavaScript. */
export function publish(): void {
  store<i32>(SERIES, <i32>((refs - pairs.refsAt) / 4), 60);
}

function readSeries(from: u32, to: u32): void {
  series.reset(from, cursor.at, to);
  refs = pairs.refsAt;
  runs.reset();
  readStandardFields(to);
  while (cursor.at < to) readField(to);
  cursor.finish(to);
  if ((refs - pairs.refsAt) & 4) fail(ODD_REFERENCES, offset(from));
  if (walkFlags & CHECK_SERIES) checkSeries();
}

function checkSeries(): void {
  const hadOthers = hasOthers;
  hasOthers = refs != pairs.refsTo();
  if (hadOthers || hasOthers || pairs.haveOtherNames) {
    areOrdered = nameOrder.areOrdered(pairs.refsAt, refs, symbolsAt);
  }
  const isNamed = series.metricTo != series.metricFrom;
  if (pairs.hasLongValue || !isNamed || !validate.isCount((refs - pairs.refsAt) / 8) || !areOrdered) series.markSuspect();
}

/** Reads the leading fields while they have the standard layout with one-byte lengths. */
function readStandardFields(stop: u32): void {
  const tagAt = cursor.at;
  const from = tagAt + 2;
  const to = from + load<u8>(tagAt, 1);
  if (load<u8>(tagAt) != SERIES_REFS || load<u8>(tagAt, 1) > 0x7f || to > stop) return;
  runs.add(tagAt + 1, from, to);
  const address = pairs.read(from, to);
  refs = pairs.refsTo();
  if (address != to) {
    readRefs(address, to);
    return;
  }
  const next = series.readStandardSamples(to, stop);
  cursor.moveTo(next);
  // A sender without metadata writes an empty message.
  if (next + 2 > stop || load<u16>(next) != SERIES_METADATA) return;
  series.countMetadata();
  cursor.moveTo(next + 2);
}

function readField(stop: u32): void {
  const from = cursor.at;
  const tag = cursor.tag();
  if (tag == SERIES_REFS) readRun(stop);
  else if (tag == SERIES_SAMPLE) series.readSample(from, stop);
  else if (tag == SERIES_METADATA) {
    series.countMetadata();
    checkMetadata(cursor.end(stop));
  } else if (tag == SERIES_HISTOGRAM) series.readHistogram(from, stop);
  else if (tag == SERIES_EXEMPLAR) {
    series.countExemplar();
    checkExemplar(cursor.end(stop));
  } else if (tag == SERIES_REF) addRef(from, requireSymbol(cursor.uint32()), cursor.at);
  else cursor.skip(tag, stop);
}

/** Reads a packed run of references. */
function readRun(stop: u32): void {
  const lengthAt = cursor.at;
  const to = cursor.end(stop);
  const from = cursor.at;
  runs.add(lengthAt, from, to);
  if (refs != pairs.refsAt) {
    readRefs(from, to);
    return;
  }
  const next = pairs.read(from, to);
  refs = pairs.refsTo();
  readRefs(next, to);
}

function readRefs(from: u32, to: u32): void {
  let address = from;
  while (address < to) {
    const refFrom = address;
    cursor.moveTo(refFrom);
    const ref = requireSymbol(cursor.uint32());
    address = cursor.at;
    addRef(refFrom, ref, address);
  }
  cursor.moveTo(address);
  cursor.finish(to);
}

/** Adds a reference outside the fast path. Names and values alternate. */
function addRef(from: u32, ref: u32, to: u32): void {
  // The list still holds the previous series and is about to be overwritten.
  if (refs == pairs.refsAt) pairs.forget();
  const isName = ((refs - pairs.refsAt) & 4) == 0;
  store<u32>(refs, ref);
  refs += 4;
  if (isName) {
    nameFrom = from;
    nameTo = to;
  } else pairs.add(load<u32>(refs - 8), ref, nameFrom, nameTo, from, to);
}

/** Checks a reference from a message to the symbols. */
function requireSymbol(ref: u32): u32 {
  if (ref >= known) fail(REFERENCE, <i32>ref, <i32>known);
  return ref;
}

/** Checks a reference that is not one of a series' labels. */
function useSymbol(ref: u32): void {
  cursor.spend();
  const symbol = symbolsAt + requireSymbol(ref) * SYMBOL;
  store<i32>(symbol, 1, 12);
  if (load<u32>(symbol, 4) - load<u32>(symbol) > validate.MAX_TEXT_BYTES) series.markSuspect();
}

function checkExemplar(to: u32): void {
  let count = 0;
  while (cursor.at < to) {
    const tag = cursor.tag();
    // Exemplars use the same reference fields as series.
    if (tag == SERIES_REFS) {
      const stop = cursor.end(to);
      for (; cursor.at < stop; count++) useSymbol(cursor.uint32());
      cursor.finish(stop);
    } else if (tag == SERIES_REF) {
      count++;
      useSymbol(cursor.uint32());
    } else cursor.skip(tag, to);
  }
  cursor.finish(to);
  if (count & 1) fail(ODD_EXEMPLAR, offset(to));
}

export function checkMetadataAt(from: u32, to: u32): void {
  cursor.moveTo(from);
  checkMetadata(to);
}

function checkMetadata(to: u32): void {
  const from = cursor.at;
  // Most metadata has only a type.
  if (to - from == 2 && (load<u16>(from) & 0x80ff) == METADATA_TYPE) {
    series.noteType(from + 1);
    cursor.moveTo(to);
    return;
  }
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == METADATA_HELP || tag == METADATA_UNIT) useSymbol(cursor.uint32());
    else {
      // Protobuf merges repeated messages, so the last type wins.
      if (tag == METADATA_TYPE) series.noteType(cursor.at);
      cursor.skip(tag, to);
    }
  }
  cursor.finish(to);
}
