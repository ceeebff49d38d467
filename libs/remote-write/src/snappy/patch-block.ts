import { elementsOfLent } from '../wire/instance-pool.ts';
import type { ByteSpan } from '../wire/wasm-instance.ts';
import { compress } from './snappy.ts';

/** A literal up to this length stores its length in the tag byte. */
const SHORT = 60;

/**
 * Updates a snappy block after a few of its decompressed bytes changed, without recompressing it. Elements that
 * produce or copy the changed bytes become literals, and the others are reused.
 *
 * @param data the buffer that `inflate` lent for this block. Any other buffer is compressed from scratch.
 */
export function patchBlock(block: Uint8Array, data: Uint8Array, changed: ByteSpan): Uint8Array {
  const elements = elementsOfLent(data, changed);
  if (elements === undefined) return compress(data);
  const added = elements.reduce((sum, { from, to, bytes }) => sum + literalLength(bytes) - (to - from), 0);
  const patched = Buffer.allocUnsafeSlow(block.length + added);
  let readOffset = 0;
  let writeOffset = 0;
  for (const { from, to, bytes } of elements) {
    patched.set(block.subarray(readOffset, from), writeOffset);
    writeOffset = writeLiteral(patched, writeOffset + from - readOffset, data.subarray(bytes.from, bytes.to));
    readOffset = to;
  }
  patched.set(block.subarray(readOffset), writeOffset);
  return patched;
}

/** Returns the number of length bytes that follow a literal's tag byte. */
function lengthSize(length: number): number {
  return length <= SHORT ? 0 : Math.ceil((32 - Math.clz32(length - 1)) / 8);
}

function literalLength({ from, to }: ByteSpan): number {
  return 1 + lengthSize(to - from) + to - from;
}

/** Returns the offset after the literal. */
function writeLiteral(into: Uint8Array, at: number, bytes: Uint8Array): number {
  const size = lengthSize(bytes.length);
  let to = at;
  into[to++] = (size === 0 ? bytes.length - 1 : SHORT + size - 1) << 2;
  for (let i = 0; i < size; i++) into[to++] = (bytes.length - 1) >>> (8 * i);
  into.set(bytes, to);
  return to + bytes.length;
}
