// A reference of one byte can stand for megabytes. Before ingest reads a series of 2.0, this adds up what all references
// stand for, which bounds whatever any later stage hashes, compares or copies.
import * as cursor from './cursor';
import { DATA, fail, LIMITS, SYMBOL } from './memory';
import { EXPANDED } from './problem';

const REQUEST_SERIES: u32 = 0x2a;
/** Series and exemplars have their labels in the same fields. */
const REFS: u32 = 0x0a;
const REF: u32 = 0x08;
const SERIES_EXEMPLAR: u32 = 0x22;
const SERIES_METADATA: u32 = 0x2a;
const METADATA_HELP: u32 = 0x18;
const METADATA_UNIT: u32 = 0x20;

let symbolsAt: u32 = 0;
let symbols: u32 = 0;
let inLabels: u64 = 0;
let inExemplars: u64 = 0;
let inMetadata: u64 = 0;

/** Traps if the request exceeds the limit. Most requests are too short for that, and are not read. */
export function check(stop: u32, table: u32, count: u32, longest: u32): void {
  const maxMib = load<u32>(LIMITS, 12);
  const maxBytes = <u64>maxMib << 20;
  if (<u64>longest * (stop - DATA) <= maxBytes) return;
  symbolsAt = table;
  symbols = count;
  inLabels = inExemplars = inMetadata = 0;
  cursor.moveTo(DATA);
  while (cursor.at < stop) {
    const tag = cursor.tag();
    if (tag == REQUEST_SERIES) addSeries(cursor.end(stop));
    else cursor.pass(tag, stop);
  }
  if (inLabels + inExemplars + inMetadata <= maxBytes) return;
  fail(EXPANDED, inLabels >= max(inExemplars, inMetadata) ? 0 : inExemplars >= inMetadata ? 1 : 2, maxMib);
}

function addSeries(to: u32): void {
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == SERIES_EXEMPLAR) {
      const end = cursor.end(to);
      while (cursor.at < end) inExemplars += readLabels(cursor.tag(), end);
      cursor.finish(end);
    } else if (tag == SERIES_METADATA) addMetadata(cursor.end(to));
    else inLabels += readLabels(tag, to);
  }
  cursor.finish(to);
}

function addMetadata(to: u32): void {
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == METADATA_HELP || tag == METADATA_UNIT) inMetadata += readReference();
    else cursor.pass(tag, to);
  }
  cursor.finish(to);
}

/** Reads any field, and returns the size of the labels in it. */
function readLabels(tag: u32, stop: u32): u64 {
  if (tag == REF) return readReference();
  let bytes: u64 = 0;
  if (tag == REFS) {
    const to = cursor.end(stop);
    while (cursor.at < to) bytes += readReference();
    cursor.finish(to);
  } else cursor.pass(tag, stop);
  return bytes;
}

/** The parser reports a reference that is out of range. */
@inline
function readReference(): u64 {
  const ref = cursor.uint32();
  return ref < symbols ? load<u32>(symbolsAt + ref * SYMBOL, 4) - load<u32>(symbolsAt + ref * SYMBOL) : 0;
}
