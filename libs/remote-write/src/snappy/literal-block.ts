import { varintLength, writeVarint } from '../protobuf/varint.ts';
import { declaredLength } from './snappy.ts';

/** The tag of a literal whose length takes four bytes. Encoders have no use for it, as they work in parts of 64 KiB. */
export const LONG_LITERAL = 0xfc;

/** Copies bytes into a valid snappy block without compressing them, for a request that `merge` will compress. */
export function literalBlock(data: Uint8Array): Uint8Array {
  return data.length === 0 ? Uint8Array.of(0) : Buffer.concat([headerOf(data.length), data]);
}

/** Returns a view of the bytes in a {@link literalBlock}, or `undefined` for any other block. */
export function literalOf(block: Uint8Array): Uint8Array | undefined {
  const length = declaredLength(block) ?? 0;
  if (length === 0 || length >= block.length) return undefined;
  return headerOf(length).equals(block.subarray(0, -length)) ? block.subarray(-length) : undefined;
}

function headerOf(length: number): Buffer {
  const header = Buffer.alloc(varintLength(length) + 5);
  header.writeUInt32LE(length - 1, header.writeUInt8(LONG_LITERAL, writeVarint(header, 0, length)));
  return header;
}
