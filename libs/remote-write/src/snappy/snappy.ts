import { compressSync, uncompressSync } from 'snappy';

import { countPass } from '../passes.ts';
import { failure, type Failure } from '../problem.ts';
import { varintLength, writeVarint } from '../protobuf/varint.ts';
import { lendInflated } from '../wire/instance-pool.ts';
import { WasmInstance } from '../wire/wasm-instance.ts';

export type DecompressResult = { readonly ok: true; readonly data: Uint8Array } | Failure;

/** At best, three compressed bytes expand to 64. */
const MAX_EXPANSION = 22;

/**
 * This makes V8 own the output. External buffers are only freed from the event loop, so a synchronous loop would
 * accumulate gigabytes and run ten times slower.
 */
const IN_HEAP = { copyOutputData: true };

/** Snappy's stream format starts with `ff 06 00 00 sNaPpY`. */
const STREAM_IDENTIFIER = Uint8Array.of(0xff, 0x06, 0x00, 0x00, 0x73, 0x4e, 0x61, 0x50, 0x70, 0x59);

/** Reads the decompressed length from a block's leading 32-bit varint. Returns `undefined` if that is invalid. */
export function declaredLength(block: Uint8Array): number | undefined {
  let value = 0;
  for (let i = 0; i < 5; i++) {
    const byte = block[i];
    if (byte === undefined) return undefined;
    value += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return value < 2 ** 32 ? value : undefined;
  }
  return undefined;
}

/** Validates a block's header and size before anything is allocated. */
export function checkBlock(
  block: Uint8Array,
  maxBytes: number,
): Failure | { readonly ok: true; readonly length: number } {
  if (isStream(block))
    return failure('framed-snappy', 'the body uses the snappy stream format instead of the block format');
  const length = declaredLength(block);
  if (length === undefined)
    return failure('corrupt-snappy', 'the body does not begin with the length of a snappy block');
  if (length > maxBytes) {
    return failure('too-large', `the body is declared to be ${length} bytes long, the limit is ${maxBytes}`);
  }
  if (length > block.length * MAX_EXPANSION) {
    return failure(
      'corrupt-snappy',
      `the body declares ${length} bytes, more than its ${block.length} compressed bytes can hold`,
    );
  }
  return { ok: true, length };
}

/** Decompresses a snappy block natively, after checking its declared length. The caller owns the result. */
export function decompress(block: Uint8Array, maxBytes: number): DecompressResult {
  const checked = checkBlock(block, maxBytes);
  if (!checked.ok) return checked;
  countPass('decompress');
  try {
    const data = uncompressSync(block, IN_HEAP);
    if (typeof data === 'string' || data.length !== checked.length)
      return corrupt('the output differs from the declared length');
    return { ok: true, data };
  } catch (error) {
    return corrupt(error instanceof Error ? error.message : String(error));
  }
}

/** Compresses to a snappy block natively. The caller owns the result. */
export function compress(data: Uint8Array): Uint8Array {
  countPass('compress');
  return compressSync(data, IN_HEAP);
}

/** Copies snappy elements that stand for `length` bytes into a block that the caller owns. */
export function blockOf(elements: Uint8Array, length: number): Uint8Array {
  const block = Buffer.allocUnsafeSlow(varintLength(length) + elements.length);
  block.set(elements, writeVarint(block, 0, length));
  return block;
}

/** Compresses a valid block anew, because it was written without a thorough search for repeats. */
export function recompress(block: Uint8Array): Uint8Array {
  countPass('decompress');
  return compress(uncompressSync(block, IN_HEAP) as Uint8Array);
}

function corrupt(cause: string): Failure {
  return failure('corrupt-snappy', `cannot decode snappy: ${cause}`);
}

export function isStream(block: Uint8Array): boolean {
  return STREAM_IDENTIFIER.every((byte, i) => block[i] === byte);
}

export type InflateResult<T> = { readonly ok: true; readonly value: T } | Failure;

/**
 * Decompresses a snappy block into reused memory, which is cheaper than {@link decompress}. The declared length is
 * checked against `maxBytes` first.
 *
 * @param use may modify the bytes. They are only valid during the call, so it must be synchronous and copy anything it
 * keeps.
 */
export function inflate<T>(block: Uint8Array, maxBytes: number, use: (data: Uint8Array) => T): InflateResult<T> {
  const checked = checkBlock(block, maxBytes);
  if (!checked.ok) return checked;
  const lent = WasmInstance.fits(block, checked.length) ? lendInflated(block, checked.length, use) : undefined;
  return lent === undefined ? inflateNatively(block, maxBytes, use) : { ok: true, value: lent.value };
}

/** Falls back to the native decoder for oversized blocks, and for corrupt ones to get an error message. */
function inflateNatively<T>(block: Uint8Array, maxBytes: number, use: (data: Uint8Array) => T): InflateResult<T> {
  const inflated = decompress(block, maxBytes);
  return inflated.ok ? { ok: true, value: use(inflated.data) } : inflated;
}
