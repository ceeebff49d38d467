import { compress } from './snappy.ts';
import { type ByteSpan } from './wire/byte-span.ts';
import { elementsOfLent } from './wire/machines.ts';

/** A literal of up to so many bytes has its length in its first byte. */
const SHORT = 60;

/**
 * The block of snappy for bytes that were inflated from another one and of which a few were changed since. They are not
 * deflated: what stands for the changed bytes, or copies them to another place, becomes a literal, and all else is taken over.
 *
 * @param data what `inflate` lends of the block, but for the bytes that were changed; anything else is deflated
 */
export function patchBlock(block: Uint8Array, data: Uint8Array, changed: ByteSpan): Uint8Array {
  const elements = elementsOfLent(data, changed);
  if (elements === undefined) return compress(data);
  const added = elements.reduce((sum, { from, to, bytes }) => sum + literalLength(bytes) - (to - from), 0);
  const patched = Buffer.allocUnsafeSlow(block.length + added);
  let read = 0;
  let written = 0;
  for (const { from, to, bytes } of elements) {
    patched.set(block.subarray(read, from), written);
    written = writeLiteral(patched, written + from - read, data.subarray(bytes.from, bytes.to));
    read = to;
  }
  patched.set(block.subarray(read), written);
  return patched;
}

/** Bytes of the length of a literal that its first byte has no room for. */
function lengthSize(length: number): number {
  return length <= SHORT ? 0 : Math.ceil((32 - Math.clz32(length - 1)) / 8);
}

function literalLength({ from, to }: ByteSpan): number {
  return 1 + lengthSize(to - from) + to - from;
}

/** Returns where it ends. */
function writeLiteral(into: Uint8Array, at: number, bytes: Uint8Array): number {
  const size = lengthSize(bytes.length);
  let to = at;
  into[to++] = (size === 0 ? bytes.length - 1 : SHORT + size - 1) << 2;
  for (let i = 0; i < size; i++) into[to++] = (bytes.length - 1) >>> (8 * i);
  into.set(bytes, to);
  return to + bytes.length;
}
