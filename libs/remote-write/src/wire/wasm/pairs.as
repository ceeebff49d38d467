// The labels of a series of 2.0: two symbols each. A table has those that were met in the request, with their hashes. And mostly
// a series has the labels of the one before, but for one or two: what is known of them is kept, and only what differs is looked at.
import { BEFORE, CHECK_SERIES, fail, FINGERPRINTS, NONE, PAIR, REPLICA, sameLength, SYMBOL } from './memory';
import { LONG_LABELS } from './problem';
import * as series from './series';
import * as sound from './sound';
import * as text from './text';

/** There are fewer symbols than this: above is a role. */
const ROLE_SHIFT: u32 = 30;
const NAME_BITS: u32 = (1 << ROLE_SHIFT) - 1;
/** A label that is not; and what `replicaValue` is where there are several. */
const FREE: u32 = 0xffff_ffff;
const SEVERAL: u32 = 0xffff_fffe;
/** Slots of the largest table of labels, as a power of two; and how far from where it should be a label is looked for. */
const MOST_SLOTS: u32 = 16;
const PROBES: u32 = 8;
/** Bytes of a label in the list of references, which JavaScript reads. */
const REFS: u32 = 8;
/**
 * Bytes of the labels that are learned: two references of a byte may stand for kilobytes, and all of them are to be hashed.
 * Where a request is taken in, half of it is let through: what was taken is not refused later.
 */
const MOST_LEARNED: u32 = 0x1000_0000;
/**
 * A request that is taken in is not hashed, so the table would serve to count the labels learned alone. It is made when their bytes,
 * counted as often as they are met, are more than this.
 */
const MOST_WITHOUT_TABLE: u32 = 0x80_0000;
/** Of longer runs of references nothing is kept: to find what differs would take too long. */
const MOST_BYTES: u32 = 64;
/** Names of a series that are not where the series before had them, after which it is taken for another kind of series. */
const MOST_STRANGERS: u32 = 3;

let purpose: i32 = 0;
let symbolsAt: u32 = 0;
let symbols: u32 = 0;
/** Added to the address of a symbol's text: they may have been copied, because a rewrite would move them. */
let copied: u32 = 0;
/** The table: slots are found by both symbols. What finds no room takes another's. */
let tableAt: u32 = 0;
let lastSlot: u32 = 0;
let hasTable: bool = false;
/** The symbol that the replica labels met have as their value. */
let replicaValue: u32 = FREE;
/** Whether a label was met whose value is too long. */
export let hasLong: bool = false;

/**
 * References of the labels read last, name and value by turns. And beside them: length of both, of the name's (a byte each), role
 * (16 bits); nothing; hash high, low.
 */
export let refsAt: u32 = 0;
let listAt: u32 = 0;
let listed: u32 = 0;
/** Where they were; and after which of those bytes a label ends, a bit each. */
let bytesFrom: u32 = 0;
let bytesTo: u32 = 0;
let ends: u64 = 0;
/** Sum of the hashes of the labels listed, and how many of them have a role. */
let high: u32 = 0;
let low: u32 = 0;
let roles: u32 = 0;
/** Bytes of the labels learned. */
let learned: u32 = 0;
let strangers: u32 = 0;
/** Whether there is a name that the series before had not, or none that it had. */
export let haveOtherNames: bool = false;

/** Places the table for the labels of so many symbols, and lists for so many references; returns where they end. */
export function place(address: u64, symbolCount: u32, references: u32): u64 {
  tableAt = <u32>address;
  // Few labels share a place in a table of twice to four times as many.
  const slots: u32 = 1 << min<u32>(MOST_SLOTS, 33 - clz<u32>(symbolCount | 1));
  lastSlot = slots - 1;
  listAt = tableAt + (slots + PROBES) * PAIR;
  // While they are read, those of the series before may still be there.
  const list = address + (<u64>slots + PROBES) * PAIR + (<u64>references + 2) * PAIR;
  refsAt = <u32>list;
  return list + (<u64>references + 2) * REFS;
}

export function begin(flags: i32, at: u32, count: u32, copy: u32): void {
  purpose = flags;
  symbolsAt = at;
  symbols = count;
  copied = copy;
  replicaValue = FREE;
  hasLong = false;
  learned = 0;
  hasTable = false;
  if ((flags & CHECK_SERIES) == 0) beginTable();
  forget();
}

function beginTable(): void {
  memory.fill(tableAt, 0xff, (lastSlot + 1 + PROBES) * PAIR);
  hasTable = true;
}

/** Forgets the labels read last. */
export function forget(): void {
  listed = bytesFrom = bytesTo = 0;
  high = low = roles = 0;
}

/** Where the references of those read last end. */
export function refsTo(): u32 {
  return refsAt + listed * REFS;
}

/** Keeps the references as bytes: a rewrite is about to write over them. */
export function rescue(): void {
  if (bytesTo - bytesFrom > MOST_BYTES) {
    forget();
    return;
  }
  for (let i: u32 = 0; i < MOST_BYTES; i += 16) v128.store(BEFORE + i, v128.load(bytesFrom + i));
  bytesTo = BEFORE + (bytesTo - bytesFrom);
  bytesFrom = BEFORE;
}

/** Reads the first run of references of a series, as far as they have one or two bytes; returns where it had to stop. */
export function read(from: u32, to: u32): u32 {
  if (to - from > MOST_BYTES || bytesTo - bytesFrom > MOST_BYTES) forget();
  let at = from;
  let known = bytesFrom;
  let label: u32 = 0;
  let endsNow: u64 = 0;
  haveOtherNames = false;
  strangers = 0;
  while (true) {
    const same = sameLength(at, known, min<u32>(bytesTo - known, to - at));
    // Ends of the labels that are the same as a whole.
    const sameEnds = same == 0 ? 0 : (ends >> (known - bytesFrom)) & (<u64>-1 >> (64 - same));
    const sameTo = 64 - <u32>clz<u64>(sameEnds);
    label += <u32>popcnt<u64>(sameEnds);
    endsNow |= sameEnds << (at - from);
    known += sameTo;
    at += sameTo;
    const refs = load<u32>(at);
    const isLongName = (refs >> 7) & 1;
    const rest = refs >> (8 << isLongName);
    const isLongValue = (rest >> 7) & 1;
    const name = short(refs, isLongName);
    const value = short(rest, isLongValue);
    const size = 2 + isLongName + isLongValue;
    // A reference of three bytes, or more; one without a value; one to nothing.
    if ((((refs >> 8) & isLongName << 7) | ((rest >> 8) & isLongValue << 7)) != 0) break;
    if (at + size > to || name >= symbols || value >= symbols) break;
    known += makePlace(label, name);
    store<u8>(listAt + label * PAIR, size);
    store<u8>(listAt + label * PAIR, 1 + isLongName, 1);
    put(label, name, value);
    label++;
    at += size;
    endsNow |= <u64>1 << (at - from - 1);
  }
  if (label < listed) remove(label, listed);
  bytesFrom = from;
  bytesTo = at;
  ends = endsNow;
  series.addToFingerprint(high, low);
  if (roles > 0) noteRoles();
  return at;
}

/** A varint of one byte, or of two if `isLong` is 1. */
function short(bytes: u32, isLong: u32): u32 {
  return (bytes & 0x7f) | ((bytes >> 1) & (0x3f80 * isLong));
}

/** Makes a place in the lists free for a label of this name; returns how long the references are that have gone for it. */
function makePlace(label: u32, name: u32): u32 {
  if (label < listed && load<u32>(refsAt + label * REFS) == name) return release(label);
  haveOtherNames = true;
  if (strangers++ == MOST_STRANGERS) {
    const gone = remove(label, listed);
    listed++;
    return gone;
  }
  for (let other = label + 1; other < listed; other++) {
    if (load<u32>(refsAt + other * REFS) == name) return remove(label, other) + release(label);
  }
  for (let other = listed; other > label; other--) move(other - 1, other);
  listed++;
  return 0;
}

/** Removes labels up to another one; returns how long their references are. */
function remove(from: u32, to: u32): u32 {
  let length: u32 = 0;
  haveOtherNames = true;
  for (let label = from; label < to; label++) length += release(label);
  const removed = to - from;
  for (let label = to; label < listed; label++) move(label, label - removed);
  listed -= removed;
  return length;
}

function move(from: u32, to: u32): void {
  v128.store(listAt + to * PAIR, v128.load(listAt + from * PAIR));
  store<u64>(refsAt + to * REFS, load<u64>(refsAt + from * REFS));
}

/** Takes what a label adds to what is known of all; returns how long its references are. */
function release(label: u32): u32 {
  const entry = listAt + label * PAIR;
  high -= load<u32>(entry, 8);
  low -= load<u32>(entry, 12);
  if (load<u16>(entry, 2) != NONE) roles--;
  return load<u8>(entry);
}

function put(label: u32, name: u32, value: u32): void {
  const entry = listAt + label * PAIR;
  let role: i32;
  let hashes: u64 = 0;
  if (!hasTable) role = check(name, value);
  else {
    const pair = find(name, value);
    role = <i32>(load<u32>(pair) >> ROLE_SHIFT);
    hashes = load<u64>(pair, 8);
  }
  store<u32>(refsAt + label * REFS, name);
  store<u32>(refsAt + label * REFS, value, 4);
  store<u16>(entry, <u16>role, 2);
  store<u64>(entry, hashes, 8);
  high += <u32>hashes;
  low += <u32>(hashes >> 32);
  if (role != NONE) roles++;
}

/** Says what the labels that have a role say about the series. */
function noteRoles(): void {
  let at = bytesFrom;
  let left = roles;
  for (let label: u32 = 0; left > 0; label++) {
    const entry = listAt + label * PAIR;
    const to = at + load<u8>(entry);
    const role: i32 = load<u16>(entry, 2);
    if (role != NONE) {
      const middle = at + load<u8>(entry, 1);
      note(role, load<u32>(refsAt + label * REFS, 4), at, middle, middle, to);
      left--;
    }
    at = to;
  }
}

/** Says what a label with a role says, whose references are from `nameFrom` to `nameTo`, and from `from` to `to`. */
function note(role: i32, value: u32, nameFrom: u32, nameTo: u32, from: u32, to: u32): void {
  const symbol = symbolsAt + value * SYMBOL;
  series.noteLabel(role, load<u32>(symbol), load<u32>(symbol, 4));
  if (role != REPLICA) return;
  series.addSpan(nameFrom, nameTo);
  series.addSpan(from, to);
}

/** Adds a label whose references are not in a plain run. */
export function add(name: u32, value: u32, nameFrom: u32, nameTo: u32, from: u32, to: u32): void {
  let role: i32;
  if (!hasTable) role = check(name, value);
  else {
    const pair = find(name, value);
    role = <i32>(load<u32>(pair) >> ROLE_SHIFT);
    series.addToFingerprint(load<u32>(pair, 8), load<u32>(pair, 12));
  }
  if (role != NONE) note(role, value, nameFrom, nameTo, from, to);
}

/** Checks a label without the table, however often it is met; returns its role. */
function check(name: u32, value: u32): i32 {
  const nameSymbol = symbolsAt + name * SYMBOL;
  const valueSymbol = symbolsAt + value * SYMBOL;
  const valueFrom = load<u32>(valueSymbol);
  const valueTo = load<u32>(valueSymbol, 4);
  learned += load<u32>(nameSymbol, 4) - load<u32>(nameSymbol) + (valueTo - valueFrom);
  if (learned > MOST_WITHOUT_TABLE) {
    learned = 0;
    beginTable();
  }
  if (!sound.isValue(valueFrom, valueTo)) hasLong = true;
  return load<i32>(nameSymbol, 8);
}

/** Finds a label in the table, or learns of it. */
function find(name: u32, value: u32): u32 {
  const first = tableAt + ((name * 0x9e37_79b1 + value) & lastSlot) * PAIR;
  let pair = first;
  for (let i: u32 = 0; i < PROBES; i++) {
    const other = load<u32>(pair, 4);
    if (other == value && (load<u32>(pair) & NAME_BITS) == name) return pair;
    if (other == FREE) break;
    pair += PAIR;
  }
  if (load<u32>(pair, 4) != FREE) pair = first;
  learn(name, value, pair);
  return pair;
}

/** The replica label, and one of empty value, which is no label, add nothing to a fingerprint. */
function learn(name: u32, value: u32, pair: u32): void {
  const nameSymbol = symbolsAt + name * SYMBOL;
  const valueSymbol = symbolsAt + value * SYMBOL;
  const role = load<i32>(nameSymbol, 8);
  const valueFrom = load<u32>(valueSymbol) + copied;
  const valueTo = load<u32>(valueSymbol, 4) + copied;
  store<u32>(pair, name | (<u32>role << ROLE_SHIFT));
  store<u32>(pair, value, 4);
  store<u64>(pair, 0, 8);
  learned += load<u32>(nameSymbol, 4) - load<u32>(nameSymbol) + (valueTo - valueFrom);
  if (learned > (purpose & CHECK_SERIES ? MOST_LEARNED / 2 : MOST_LEARNED)) fail(LONG_LABELS);
  noteUse(nameSymbol, valueSymbol, role == REPLICA ? value : FREE);
  if ((purpose & CHECK_SERIES) && !sound.isValue(valueFrom, valueTo)) hasLong = true;
  if ((purpose & FINGERPRINTS) == 0 || valueFrom == valueTo || role == REPLICA) return;
  text.hash(load<u32>(nameSymbol) + copied, load<u32>(nameSymbol, 4) + copied, valueFrom, valueTo);
  store<u32>(pair, text.hashHigh, 8);
  store<u32>(pair, text.hashLow, 12);
}

function noteUse(nameSymbol: u32, valueSymbol: u32, replica: u32): void {
  store<i32>(nameSymbol, 1, 12);
  if (replica == FREE) store<i32>(valueSymbol, 1, 12);
  else if (replicaValue == FREE) replicaValue = replica;
  else if (replicaValue != replica) replicaValue = SEVERAL;
}

/** The one symbol that is the value of all replica labels, and nothing else; -1: there are no such labels, -2: it is otherwise. */
export function ownReplicaValue(): i32 {
  if (replicaValue == FREE) return -1;
  if (replicaValue == SEVERAL || load<i32>(symbolsAt + replicaValue * SYMBOL, 12) != 0) return -2;
  return <i32>replicaValue;
}
