// Defines the memory layout. `wasm-instance.ts`, `walker.ts`, `series-state.ts` and `rewrite-block.ts` repeat some of
// these constants.

/**
 * `snappy.wat` writes the request here, and keeps its table and notes in the 6 KiB before it. The space below those
 * holds the compressed input and is free afterwards.
 */
export const DATA: u32 = 0x400000;

/** Names of the HA labels, at most 16 KiB each. */
export const CLUSTER_NAME: u32 = 0x10000;
export const REPLICA_NAME: u32 = 0x14000;
/** The name of a label whose presence the walk reports, at most 16 KiB. */
export const WATCHED_NAME: u32 = 0x18000;

/** A copy of the previous 2.0 series' references, used to skip identical labels. */
export const PREVIOUS_LABELS: u32 = 0x20000;

/** The cache of 1.0 labels, 96 KiB. */
export const LABEL_CACHE: u32 = 0x40000;

/** The two lists of `previous-labels.as`, 64 KiB each. A series there is under 16 KiB, a label at least 6 bytes. */
export const LABEL_LISTS: u32 = 0x60000;

/** The labels that a fast path has seen in the request, 32 KiB. */
export const KNOWN_LABELS: u32 = 0x80000;

/** The table of `match-finder.as`, 16 KiB. */
export const MATCH_TABLE: u32 = 0x88000;

/** The bits of `metric-filter.as`, 4 KiB. */
export const METRIC_FILTER: u32 = 0x90000;

/** `recode.as` writes its snappy block here. */
export const RECODED: u32 = 0x100000;

/** Holds a few bytes that are written to a block but are not in the request. */
export const SCRATCH: u32 = 0x200;

/** Zero padding after the request terminates any varint or double that starts inside it. */
export const SLACK: u32 = 64;

/** JavaScript writes four 32-bit limits here: name bytes, value bytes, label count and expanded MiB. */
export const LIMITS: u32 = 0x300;
/** The current series' fields as 32-bit integers, read by `series-state.ts`. */
export const SERIES: u32 = 0x400;
/** Request-level results as 32-bit integers, in the order of `REQUEST_FIELD` in `walker.ts`. */
export const REQUEST: u32 = 0x500;
/** The oldest and the newest time of a request, as doubles. */
export const TIMES: u32 = 0x5f0;

/** Walk flags. */
export const FINGERPRINTS: i32 = 1;
export const CHECK_UTF8: i32 = 2;
/** A rewrite drops series with no remaining samples, even if they have exemplars or metadata. */
export const ONLY_KEPT: i32 = 4;
/** The walk flags series that may be invalid. */
export const CHECK_SERIES: i32 = 8;
/** `next` passes over the series of unwanted metrics. */
export const FILTERS_METRICS: i32 = 16;

/** Label roles. */
export const NONE: i32 = 0;
export const CLUSTER: i32 = 1;
export const REPLICA: i32 = 2;
export const METRIC_NAME: i32 = 3;

/** The metric name `up`, as a little-endian word. */
export const UP: u16 = 0x7075;

/** List entry sizes follow. Label: name start and end, value start and end, role. */
export const LABEL: u32 = 32;
/** Symbol: start, end, role, and whether it is used other than as the replica label's value. */
export const SYMBOL: u32 = 16;
/** Symbol pair: name (with the role in the upper bits), value, hash high and low. */
export const PAIR: u32 = 16;
/** Item: kind, start, end, value offset, timestamp (a double), dropped flag. */
export const ITEM: u32 = 32;
/** Packed run of references: address of its length, start, end. */
export const RUN: u32 = 12;
/** Span: from, to. */
export const SPAN: u32 = 8;
/** Sample in a tracker's batch: fingerprint high and low, timestamp (a double). */
export const LISTED: u32 = 16;

export const FLOAT: i32 = 0;
export const NATIVE: i32 = 1;

/** Stores a problem number and traps. The messages are in `walk-error.ts`. */
export function fail(problem: i32, a: i32 = 0, b: i32 = 0): void {
  store<i32>(REQUEST, problem);
  store<i32>(REQUEST, a, 4);
  store<i32>(REQUEST, b, 8);
  unreachable();
}

/** Converts an address to a request offset for JavaScript. Address 0 becomes -1. */
export function offset(address: u32): i32 {
  return address == 0 ? -1 : <i32>(address - DATA);
}

/** Moves bytes to a lower address without overwriting unread input. It may read 63 bytes beyond them. */
@inline
export function moveDown(target: u32, source: u32, length: u32): void {
  let to = target;
  let from = source;
  const stop = source + length;
  if (source - target >= 64) {
    for (; from < stop; from += 64) {
      v128.store(to, v128.load(from));
      v128.store(to, v128.load(from, 16), 16);
      v128.store(to, v128.load(from, 32), 32);
      v128.store(to, v128.load(from, 48), 48);
      to += 64;
    }
    return;
  }
  const words = source + (length & ~15);
  // The target is below the source, so each store only overwrites bytes that were already read.
  for (; from < words; from += 16) {
    v128.store(to, v128.load(from));
    to += 16;
  }
  for (; from < stop; from++) {
    store<u8>(to, load<u8>(from));
    to++;
  }
}

@inline
export function sameBytes(a: u32, b: u32, length: u32): bool {
  if (length >= 16) {
    const last = length - 16;
    for (let i: u32 = 0; i < last; i += 16) {
      if (v128.any_true(v128.xor(v128.load(a + i), v128.load(b + i)))) return false;
    }
    return !v128.any_true(v128.xor(v128.load(a + last), v128.load(b + last)));
  }
  if (length >= 8) {
    if (load<u64>(a) != load<u64>(b)) return false;
    return load<u64>(a + length - 8) == load<u64>(b + length - 8);
  }
  if (length >= 4) {
    if (load<u32>(a) != load<u32>(b)) return false;
    return load<u32>(a + length - 4) == load<u32>(b + length - 4);
  }
  for (let i: u32 = 0; i < length; i++) if (load<u8>(a + i) != load<u8>(b + i)) return false;
  return true;
}

/** Returns the length of the common prefix, up to `most`. It may read 32 bytes beyond that. */
@inline
export function sameLength(a: u32, b: u32, most: u32): u32 {
  let i: u32 = 0;
  let differs: u32;
  do {
    const low = i8x16.bitmask(i8x16.eq(v128.load(a + i), v128.load(b + i)));
    differs = ~(low | (i8x16.bitmask(i8x16.eq(v128.load(a + i, 16), v128.load(b + i, 16))) << 16));
    i += 32;
  } while ((differs | <u32>(i >= most)) == 0);
  return min<u32>(most, i - 32 + ctz<u32>(differs));
}
