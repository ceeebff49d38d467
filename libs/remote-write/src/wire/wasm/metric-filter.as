// Passes over series whose metric is not in the filter (`metric-filter.ts`), without reading their other labels. It stops
// before any series that does not begin with its name in standard layout, which the parser then reads.
import * as cursor from './cursor';
import { METRIC_FILTER, METRIC_NAME, sameBytes, SYMBOL } from './memory';
import * as standard from './standard-layout';
import * as text from './text';
import * as v2 from './v2';

const SERIES_V1: u32 = 0x0a;
const SERIES_V2: u32 = 0x2a;
/** A label in 1.0, and the packed references in 2.0. */
const SERIES_LABELS: u32 = 0x0a;
/** It must match `metric-filter.ts`. */
const BITS: u32 = 0x8000;

/** The last name that was looked up. Neighbours often share theirs. */
let lastFrom: u32 = 0;
let lastLength: u32 = 0;
let isLastAbsent: bool = false;

export function reset(): void {
  lastLength = 0;
}

/** Moves the cursor past the unwanted series that follow it. */
export function skip(isV2: bool, stop: u32): void {
  const tag = isV2 ? SERIES_V2 : SERIES_V1;
  let at = cursor.at;
  while (at < stop && load<u8>(at) == tag) {
    const from = standard.contentOf(at);
    const to = standard.endOf(at, stop);
    if (from >= to || load<u8>(from) != SERIES_LABELS) break;
    if (!(isV2 ? refersToAbsent(from, to) : namesAbsent(from, to))) break;
    at = to;
  }
  cursor.moveTo(at);
}

function namesAbsent(label: u32, stop: u32): bool {
  const to = standard.labelEnd(label, stop);
  if (to == 0) return false;
  const nameTo = standard.nameTo(label);
  return isAbsentMetric(standard.nameFrom(label), nameTo, standard.contentOf(nameTo), to);
}

function refersToAbsent(references: u32, stop: u32): bool {
  const nameAt = standard.contentOf(references);
  const valueAt = nameAt + 1 + (<u32>load<u8>(nameAt) >> 7);
  if (valueAt + 1 + (<u32>load<u8>(valueAt) >> 7) > standard.endOf(references, stop)) return false;
  const nameRef = standard.varint(load<u16>(nameAt));
  const valueRef = standard.varint(load<u16>(valueAt));
  if (max(nameRef, valueRef) >= min(v2.known, standard.TWO_BYTES + 1)) return false;
  const name = v2.symbolsAt + nameRef * SYMBOL;
  const value = v2.symbolsAt + valueRef * SYMBOL;
  return isAbsentMetric(load<u32>(name), load<u32>(name, 4), load<u32>(value), load<u32>(value, 4));
}

/** Checks that a label is the metric name, and that the filter lacks its value. */
@inline
function isAbsentMetric(nameFrom: u32, nameTo: u32, from: u32, to: u32): bool {
  const length = to - from;
  if (length == 0 || text.roleOf(nameFrom, nameTo) != METRIC_NAME) return false;
  if (length == lastLength && sameBytes(from, lastFrom, length)) return isLastAbsent;
  text.hash(nameFrom, nameTo, from, to);
  const bit = text.hashLow % BITS;
  lastFrom = from;
  lastLength = length;
  isLastAbsent = (load<u8>(METRIC_FILTER + bit / 8) & (1 << bit % 8)) == 0;
  return isLastAbsent;
}
