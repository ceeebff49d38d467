// What both directions share: the memory layout, the table of labels and the six columns. `columns.ts` repeats DATA.

/** The label that is predicted after each label, two bytes each. */
const SUCCESSORS: u32 = 0x1_0000;
/** The address and the size of each label. */
const LABELS: u32 = 0x3_0000;
/** Finds a label's number by its hash. Only `pack` needs it. */
export const SLOTS: u32 = 0xb_0000;
export const SLOT_BITS: u32 = 15;
/** The input of either direction. */
export const DATA: u32 = 0xc_0000;
/** Copies may read and write this far beyond their end. */
export const SLACK: u32 = 64;

export const COLUMNS: u32 = 6;
/** The packed form begins with the size of each column. */
export const HEADER: u32 = COLUMNS * 4;

/** Stands before the first and after the last label of a series. */
export const EDGE: u32 = 0;
/** Stands for a label that the request has not had yet. */
export const NEW: u32 = 1;
export const MAX_LABELS: u32 = 0x1_0000;

/** The bits of a sample's form. The lowest two say where its value is. */
export const NO_VALUE: u32 = 0;
export const SAME_VALUE: u32 = 1;
export const INTEGER: u32 = 2;
export const FLOAT: u32 = 3;
export const NEW_TIME: u32 = 4;
/** What follows the sample: nothing, another sample, or other fields. */
export const THEN_SAMPLE: u32 = 8;
export const THEN_FIELDS: u32 = 16;
/** The form of a series without samples. It may have THEN_FIELDS too. */
export const NO_SAMPLE: u32 = 32;

/** Protobuf tags. */
export const SERIES: u32 = 0x0a;
export const LABEL: u32 = 0x0a;
export const SAMPLE: u32 = 0x12;
export const VALUE: u32 = 0x09;
export const TIMESTAMP: u32 = 0x10;

export let labelCount: u32 = 0;

export function forgetLabels(): void {
  labelCount = NEW + 1;
  setSuccessor(EDGE, EDGE);
}

/** A new label is expected to be followed by what followed the label in whose place it came. */
@inline
export function addLabel(address: u32, size: u32, replaced: u32): u32 {
  const label = labelCount++;
  store<u32>(label * 8, address, LABELS);
  store<u32>(label * 8, size, LABELS + 4);
  setSuccessor(label, replaced == EDGE ? EDGE : successorOf(replaced));
  return label;
}

@inline
export function addressOf(label: u32): u32 {
  return load<u32>(label * 8, LABELS);
}

@inline
export function sizeOf(label: u32): u32 {
  return load<u32>(label * 8, LABELS + 4);
}

@inline
export function successorOf(label: u32): u32 {
  return load<u16>(label * 2, SUCCESSORS);
}

@inline
export function setSuccessor(label: u32, successor: u32): void {
  store<u16>(label * 2, successor, SUCCESSORS);
}

/** The value of the varint that `readVarint` has read last. */
export let varint: u64 = 0;

/** Returns the end of a varint of up to nine bytes, or 0 if it is longer or padded. */
@inline
export function readVarint(from: u32): u32 {
  let byte: u64 = load<u8>(from);
  let value = byte & 0x7f;
  let size: u32 = 1;
  for (; byte > 0x7f && size < 9; size++) {
    byte = load<u8>(from + size);
    value |= (byte & 0x7f) << (size * 7);
  }
  varint = value;
  return byte > 0x7f || (byte == 0 && size > 1) ? 0 : from + size;
}

@inline
export function varintSize(value: u32): u32 {
  return 1 + (31 - clz<u32>(value | 1)) / 7;
}

/** Returns the end of what it wrote. */
@inline
export function writeVarint(to: u32, value: u64): u32 {
  let at = to;
  let rest = value;
  for (; rest > 0x7f; rest >>= 7) store<u8>(at++, <u32>rest | 0x80);
  store<u8>(at, <u32>rest);
  return at + 1;
}

/** Copies bytes to a place that does not overlap them, and returns their new end. */
@inline
export function append(to: u32, from: u32, size: u32): u32 {
  v128.store(to, v128.load(from));
  v128.store(to, v128.load(from, 16), 16);
  for (let i: u32 = 32; i < size; i += 16) v128.store(to + i, v128.load(from + i));
  return to + size;
}
