// The labels at the beginning of a series of 1.0 that are laid out as by all writers: name, then value, lengths of one byte.
// Mostly they are those of the series before, but for one or two: what is known of them is kept, and only what differs is
// looked at.
import { BEFORE, CHECK_UTF8, CHECK_SERIES, FINGERPRINTS, LABEL, MAX_BEFORE, MOST_KEPT, NONE, PLAIN, REPLICA, sameBytes, sameLength } from './memory';
import * as series from './series';
import * as sound from './sound';
import * as text from './text';

const SERIES_LABEL: u32 = 0x0a;
const LABEL_NAME: u32 = 0x0a;
const LABEL_VALUE: u32 = 0x12;

let purpose: i32 = 0;
let listAt: u32 = 0;
let listTo: u32 = 0;
/** Where the bytes of the labels listed are: side by side. */
let bytesFrom: u32 = 0;
let bytesTo: u32 = 0;
/** Sum of the hashes of the labels listed, and how many of them have a role. */
let high: u32 = 0;
let low: u32 = 0;
let roles: u32 = 0;
/** Whether they are no ascending names within the limits. */
export let areOdd: bool = false;

/** Places the list for so many labels; returns where it ends. */
export function place(address: u64, most: u32): u64 {
  listAt = <u32>address;
  // While they are read, those of the series before may still be there.
  return address + (2 * <u64>most + 2) * PLAIN;
}

export function begin(flags: i32): void {
  purpose = flags;
  forget();
}

function forget(): void {
  listTo = listAt;
  bytesFrom = bytesTo = 0;
  high = low = roles = 0;
  areOdd = false;
}

export function count(): u32 {
  return (listTo - listAt) / PLAIN;
}

/** Where the name of the last one is; for a series that has some. */
export function lastNameFrom(): u32 {
  return bytesTo - load<u32>(listTo - PLAIN, 4) + 4;
}

export function lastNameTo(): u32 {
  return lastNameFrom() + load<u8>(listTo - PLAIN);
}

/** Keeps the labels as bytes: a rewrite is about to write over them. */
export function rescue(): void {
  const length = bytesTo - bytesFrom;
  if (length > MAX_BEFORE) {
    forget();
    return;
  }
  for (let i: u32 = 0; i < length; i += 16) v128.store(BEFORE + i, v128.load(bytesFrom + i));
  bytesFrom = BEFORE;
  bytesTo = BEFORE + length;
}

/** Reads the labels from an address on, and returns where the first thing is that is none of them. */
export function read(from: u32, stop: u32): u32 {
  if (areOdd || count() > MOST_KEPT) forget();
  let at = from;
  let known = bytesFrom;
  let label = listAt;
  while (true) {
    let same = sameLength(at, known, min<u32>(bytesTo - known, stop - at));
    for (; label < listTo; label += PLAIN) {
      const size = load<u32>(label, 4);
      if (size > same) break;
      same -= size;
      known += size;
      at += size;
    }
    const length: u32 = load<u8>(at, 1);
    const nameFrom = at + 4;
    const nameTo = nameFrom + load<u8>(at, 3);
    const valueTo = nameTo + 2 + load<u8>(nameTo, 1);
    // With the length below 128, and all parts within it, so are their lengths.
    if (load<u8>(at) != SERIES_LABEL || length > 0x7f || valueTo != at + 2 + length || valueTo > stop) break;
    if (load<u8>(at, 2) != LABEL_NAME || load<u8>(nameTo) != LABEL_VALUE) break;
    // Those that the series before had, and this one has not.
    while (label < listTo && isBefore(known, nameFrom, nameTo)) known += remove(label);
    if (label < listTo && hasName(known, nameFrom, nameTo)) known += release(label);
    else {
      if (label > listAt) checkOrder(at, load<u32>(label - PLAIN, 4), nameFrom, nameTo);
      makeRoom(label);
    }
    put(label, nameFrom, nameTo, valueTo);
    label += PLAIN;
    at = valueTo;
  }
  while (listTo > label) remove(listTo - PLAIN);
  bytesFrom = from;
  bytesTo = at;
  series.addToFingerprint(high, low);
  if (roles > 0) noteRoles();
  return at;
}

/** Whether the name of the label whose field is at an address is before another one. */
function isBefore(field: u32, nameFrom: u32, nameTo: u32): bool {
  return sound.isBefore(field + 4, field + 4 + load<u8>(field, 3), nameFrom, nameTo);
}

function hasName(field: u32, nameFrom: u32, nameTo: u32): bool {
  const length: u32 = load<u8>(field, 3);
  return nameTo - nameFrom == length && sameBytes(nameFrom, field + 4, length);
}

/** Checks that a name comes after that of the label before it, whose field is so long. */
function checkOrder(at: u32, lengthBefore: u32, nameFrom: u32, nameTo: u32): void {
  if ((purpose & CHECK_SERIES) && !isBefore(at - lengthBefore, nameFrom, nameTo)) areOdd = true;
}

/** Takes what a label adds to what is known of all; returns how long its field was. */
function release(label: u32): u32 {
  high -= load<u32>(label, 8);
  low -= load<u32>(label, 12);
  if (load<u16>(label, 2) != NONE) roles--;
  return load<u32>(label, 4);
}

function remove(label: u32): u32 {
  const length = release(label);
  listTo -= PLAIN;
  for (let each = label; each < listTo; each += PLAIN) v128.store(each, v128.load(each, PLAIN));
  return length;
}

function makeRoom(label: u32): void {
  for (let each = listTo; each > label; each -= PLAIN) v128.store(each, v128.load(each - PLAIN));
  listTo += PLAIN;
}

function put(label: u32, nameFrom: u32, nameTo: u32, valueTo: u32): void {
  const valueFrom = nameTo + 2;
  const role = text.roleOf(nameFrom, nameTo);
  store<u32>(label, (nameTo - nameFrom) | ((valueTo - valueFrom) << 8) | (<u32>role << 16));
  store<u32>(label, valueTo - nameFrom + 4, 4);
  store<u64>(label, 0, 8);
  if (role != NONE) roles++;
  if ((purpose & CHECK_UTF8) && !text.isAscii(nameFrom, valueTo)) {
    text.requireUtf8(nameFrom, nameTo);
    text.requireUtf8(valueFrom, valueTo);
  }
  if ((purpose & CHECK_SERIES) && !(sound.isName(nameFrom, nameTo) && sound.isPlainValue(valueFrom, valueTo))) areOdd = true;
  if ((purpose & FINGERPRINTS) == 0 || valueFrom == valueTo || role == REPLICA) return;
  text.hash(nameFrom, nameTo, valueFrom, valueTo);
  store<u32>(label, text.hashHigh, 8);
  store<u32>(label, text.hashLow, 12);
  high += text.hashHigh;
  low += text.hashLow;
}

/** Says what the labels that have a role say about the series. */
function noteRoles(): void {
  let at = bytesFrom;
  let left = roles;
  for (let label = listAt; left > 0; label += PLAIN) {
    const to = at + load<u32>(label, 4);
    const role: i32 = load<u16>(label, 2);
    if (role != NONE) {
      series.noteLabel(role, to - load<u8>(label, 1), to);
      if (role == REPLICA) series.addSpan(at, to);
      left--;
    }
    at = to;
  }
}

/** Lists them for JavaScript, from an address on. */
export function list(address: u32): void {
  let at = bytesFrom;
  let listed = address;
  for (let label = listAt; label < listTo; label += PLAIN) {
    const nameTo = at + 4 + load<u8>(label);
    const to = at + load<u32>(label, 4);
    store<i32>(listed, <i32>(at + 4));
    store<i32>(listed, <i32>nameTo, 4);
    store<i32>(listed, <i32>(nameTo + 2), 8);
    store<i32>(listed, <i32>to, 12);
    store<i32>(listed, load<u16>(label, 2), 16);
    at = to;
    listed += LABEL;
  }
}
