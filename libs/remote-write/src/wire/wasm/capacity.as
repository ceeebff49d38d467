// Computes the list capacities for a request. They always cover everything that the walk lists before it ends or
// fails.
import * as cursor from './cursor';
import { DATA, SLACK } from './memory';

const SERIES_V1: u32 = 0x0a;
const SERIES_V2: u32 = 0x2a;
const SYMBOL_V2: u32 = 0x22;
const V1_LABEL: u32 = 0x0a;
const V1_SAMPLE: u32 = 0x12;
const V1_HISTOGRAM: u32 = 0x22;
const V2_REFS: u32 = 0x0a;
const V2_REF: u32 = 0x08;
const V2_SAMPLE: u32 = 0x12;
const V2_HISTOGRAM: u32 = 0x1a;

/** Per-series maximums of items, labels (1.0), and references and packed runs (2.0). */
export let items: u32 = 0;
export let labels: u32 = 0;
export let references: u32 = 0;
export let runs: u32 = 0;
/** The 2.0 symbol count, and whether symbols may follow a series or the top-level fields are irregular. */
export let symbols: u32 = 0;
export let hasLateSymbols: bool = false;

/** Estimates the capacities from the top-level fields. */
export function estimate(protocol: i32, length: i32): void {
  const longest = scanTopLevel(protocol, length);
  items = labels = runs = longest / 2 + 1;
  references = longest + 1;
}

/** Returns the length of the longest series. */
function scanTopLevel(protocol: i32, length: i32): u32 {
  const to = DATA + length;
  const seriesTag = protocol == 2 ? SERIES_V2 : SERIES_V1;
  let longest: u32 = 0;
  symbols = 0;
  hasLateSymbols = false;
  for (let i: u32 = 0; i < SLACK; i += 16) v128.store(to + i, i64x2.splat(0));
  let address = DATA;
  let seen = false;
  while (address < to) {
    const tag: u32 = load<u8>(address++);
    if ((tag & 7) != 2 || tag >= 0x80) return assumeWorstCase(protocol, length);
    let size: u32 = load<u8>(address++);
    if (size >= 0x80) {
      size = (size & 0x7f) | (<u32>load<u8>(address++) << 7);
      if (size >= 0x4000) {
        size = (size & 0x3fff) | (<u32>load<u8>(address++) << 14);
        if (size >= 0x200000) return assumeWorstCase(protocol, length);
      }
    }
    if (address > to || size > <u32>(to - address)) return assumeWorstCase(protocol, length);
    if (tag == seriesTag) {
      seen = true;
      if (size > longest) longest = size;
    } else if (protocol == 2 && tag == SYMBOL_V2) {
      symbols++;
      hasLateSymbols = hasLateSymbols || seen;
    }
    address += size;
  }
  return longest;
}

/** Assumes the worst case for a non-standard layout. */
function assumeWorstCase(protocol: i32, length: i32): u32 {
  symbols = protocol == 2 ? <u32>length / 2 : 0;
  hasLateSymbols = protocol == 2;
  return length;
}

/** Counts exact capacities. If this traps, the walk will fail at the same point or earlier. */
export function count(protocol: i32, length: i32): void {
  const stop = DATA + length;
  cursor.setBudget(false);
  items = labels = references = runs = symbols = 0;
  hasLateSymbols = false;
  // The walk collects all symbols before it looks into a series.
  if (protocol == 2) countSymbols(stop);
  cursor.moveTo(DATA);
  while (cursor.at < stop) {
    const tag = cursor.tag();
    if (tag != (protocol == 2 ? SERIES_V2 : SERIES_V1)) cursor.skip(tag, stop);
    else if (protocol == 2) countV2(cursor.end(stop));
    else countV1(cursor.end(stop));
  }
}

function countSymbols(stop: u32): void {
  let seen = false;
  let late = false;
  // If a top-level field is invalid, the walk must hit it first, while it is collecting symbols.
  hasLateSymbols = true;
  cursor.moveTo(DATA);
  while (cursor.at < stop) {
    const tag = cursor.tag();
    if (tag == SYMBOL_V2) {
      symbols++;
      late = late || seen;
    } else if (tag == SERIES_V2) seen = true;
    cursor.skip(tag, stop);
  }
  hasLateSymbols = late || cursor.at != stop;
}

function countV1(to: u32): void {
  let itemsHere: u32 = 0;
  let labelsHere: u32 = 0;
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == V1_LABEL) labelsHere++;
    else if (tag == V1_SAMPLE || tag == V1_HISTOGRAM) itemsHere++;
    items = max(items, itemsHere);
    labels = max(labels, labelsHere);
    cursor.skip(tag, to);
  }
  cursor.finish(to);
}

function countV2(to: u32): void {
  let itemsHere: u32 = 0;
  let runsHere: u32 = 0;
  let referencesHere: u32 = 0;
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == V2_REF) referencesHere++;
    else if (tag == V2_SAMPLE || tag == V2_HISTOGRAM) itemsHere++;
    const from = cursor.at;
    cursor.skip(tag, to);
    if (tag == V2_REFS) {
      runsHere++;
      // Each reference takes at least one byte.
      referencesHere += cursor.at - from;
    }
    items = max(items, itemsHere);
    runs = max(runs, runsHere);
    references = max(references, referencesHere);
  }
  cursor.finish(to);
}
