// Writes the elements of a snappy block for a caller that knows what repeats, so that no search is needed.
import { sameLength } from './memory';

const MAX_LITERAL: u32 = 60;
const MAX_COPY: u32 = 64;
/** Copies have two-byte distances, as those of the common encoders do. */
export const MAX_DISTANCE: u32 = 0xffff;
/** A shorter copy saves nothing unless it continues another. */
const MIN_COPY: u32 = 4;

/** Address of the next element. */
export let at: u32 = 0;
/** Number of uncompressed bytes so far. */
export let position: u32 = 0;
/** The last copy is written late, because the next one may continue it. */
let copyDistance: u32 = 0;
let copyLength: u32 = 0;
/** Length of the last element if it is a literal, which can still grow. */
let literalLength: u32 = 0;

export function begin(address: u32): void {
  at = address;
  position = copyDistance = copyLength = literalLength = 0;
}

/** Repeats the bytes that began `distance` bytes ago. */
@inline
export function copy(distance: u32, length: u32): void {
  if (distance != copyDistance) {
    flush();
    copyDistance = distance;
    literalLength = 0;
  }
  copyLength += length;
  position += length;
}

/** Writes the pending copy, which must not be empty. It may overwrite 27 bytes after it. */
@inline
function writeCopy(): void {
  const offset = copyDistance << 8;
  let out = at;
  let left = copyLength;
  // Each store writes four elements of the greatest length, without a branch on how many are needed.
  const full = i8x16.swizzle(i32x4.splat(offset | 0xfe), i8x16(0, 1, 2, 0, 1, 2, 0, 1, 2, 0, 1, 2, 0, 1, 2, 0));
  for (; left > 8 * MAX_COPY; left -= 4 * MAX_COPY) {
    v128.store(out, full);
    out += 12;
  }
  v128.store(out, full);
  v128.store(out, full, 12);
  out += ((left - 1) / MAX_COPY) * 3;
  const last = ((left - 1) % MAX_COPY) + 1;
  // A near copy of 4 to 11 bytes has a two-byte form.
  const isNear = <u32>(last - 4 < 8) & <u32>(copyDistance < 0x800);
  const near = (offset & 0xff00) | ((copyDistance >> 8) << 5) | ((last - 4) << 2) | 1;
  store<u32>(out, select<u32>(near, offset | ((last - 1) << 2) | 2, isNear));
  at = out + 3 - isNear;
}

/** Writes the pending copy, if there is one. */
@inline
export function flush(): void {
  if (copyLength != 0) writeCopy();
  copyDistance = copyLength = 0;
}

@inline
export function literal(from: u32, length: u32): void {
  if (length == 0) return;
  flush();
  position += length;
  if (length > 16 || literalLength + length > MAX_LITERAL) {
    writeLongLiteral(from, length);
    return;
  }
  const out = at + <u32>(literalLength == 0);
  v128.store(out, v128.load(from));
  store<u8>(out - literalLength - 1, (literalLength + length - 1) << 2);
  literalLength += length;
  at = out + length;
}

function writeLongLiteral(from: u32, length: u32): void {
  for (let done: u32 = 0; done < length; ) {
    if (literalLength == MAX_LITERAL) literalLength = 0;
    if (literalLength == 0) at++;
    const part = min(length - done, MAX_LITERAL - literalLength);
    at = append(at, from + done, part);
    literalLength += part;
    store<u8>(at - literalLength - 1, (literalLength - 1) << 2);
    done += part;
  }
}

/** Writes bytes that were also written `distance` bytes ago, as a copy if that is shorter. */
@inline
export function repeated(from: u32, length: u32, distance: u32): void {
  if (distance <= MAX_DISTANCE && (length >= MIN_COPY || distance == copyDistance)) copy(distance, length);
  else literal(from, length);
}

/** Writes bytes that may begin or end like `other`, which was written at `otherPosition`. */
export function similar(from: u32, length: u32, other: u32, otherLength: u32, otherPosition: u32): void {
  const most = min(length, otherLength);
  const head = sameLength(from, other, most);
  const tail = sameTail(from + length, other + otherLength, most - head);
  const distance = position - otherPosition;
  if (head > 0) repeated(from, head, distance);
  literal(from + head, length - head - tail);
  if (tail > 0) repeated(from + length - tail, tail, distance + length - otherLength);
}

/** Returns how many bytes before the two addresses are equal, up to `most`. */
@inline
function sameTail(a: u32, b: u32, most: u32): u32 {
  let i: u32 = 0;
  while (i < most) {
    i += 16;
    const differs = ~i8x16.bitmask(i8x16.eq(v128.load(a - i), v128.load(b - i))) << 16;
    if (differs != 0) return min(most, i - 16 + clz<u32>(differs));
  }
  return most;
}

/** Copies bytes and returns their new end. It may overwrite the 15 bytes after that. */
@inline
export function append(target: u32, source: u32, length: u32): u32 {
  for (let i: u32 = 0; i < length; i += 16) v128.store(target + i, v128.load(source + i));
  return target + length;
}
