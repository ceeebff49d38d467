// This file packs a request into the log's compact encoding, and unpacks it. docs/reference/formats.md has the format.
import { compressZstd, inflateZstd } from '@tandem/runtime/zstd';

import { countPass } from '../passes.ts';
import { failure, type Failure, NoMemoryError } from '../problem.ts';
import { varintLength, writeVarint } from '../protobuf/varint.ts';
import { declaredLength, type InflateResult } from '../snappy/snappy.ts';
import { maxPackedBytes, restore, type Restored, withColumns } from './columns.ts';

/**
 * A compact value begins with the request's length, as a snappy block does. This byte follows it. In snappy it would
 * copy earlier output, of which there is none, so no block has it there and no decoder mistakes the value for one.
 */
const MARKER = 0xff;
const FORMAT = 1;

/** The columns take up to thirteen times the request's size of a memory that ends at 4 GiB. */
const MAX_REQUEST_BYTES = 128 << 20;
/** A shorter column shares its frame with the next, because its own code tables would cost more than they save. */
const MIN_FRAME_BYTES = 512;

export function isCompact(value: Uint8Array): boolean {
  const length = declaredLength(value);
  return length !== undefined && value[varintLength(length)] === MARKER;
}

/**
 * Encodes any bytes without loss, and a 1.0 request best. Returns `undefined` if they are too many.
 *
 * @throws {NoMemoryError}
 */
export function toCompact(data: Uint8Array): Uint8Array | undefined {
  if (data.length > MAX_REQUEST_BYTES) return undefined;
  countPass('compress');
  const head = Buffer.alloc(varintLength(data.length) + 2);
  head.set([MARKER, FORMAT], writeVarint(head, 0, data.length));
  try {
    return Buffer.concat([head, ...withColumns(data, toFrames)]);
  } catch (error) {
    throw error instanceof RangeError ? new NoMemoryError(`cannot encode a body: ${error.message}`) : error;
  }
}

/** The columns lie one after another, and each has statistics of its own. */
function toFrames(columns: readonly Uint8Array[]): Uint8Array[] {
  const frames: Uint8Array[] = [];
  let size = 0;
  for (const [index, { buffer, byteOffset, length }] of columns.entries()) {
    size += length;
    if (size < (index === columns.length - 1 ? 1 : MIN_FRAME_BYTES)) continue;
    frames.push(compressZstd(new Uint8Array(buffer, byteOffset + length - size, size)));
    size = 0;
  }
  return frames;
}

/** Lends the request in a value that {@link isCompact}. Nothing is decoded beyond what its declared length allows. */
export function inflateCompact<T>(value: Uint8Array, maxBytes: number, use: (data: Uint8Array) => T): InflateResult<T> {
  countPass('decompress');
  const restored = restoreCompact(value, Math.min(maxBytes, MAX_REQUEST_BYTES));
  return restored.ok ? { ok: true, value: restored.lend(use) } : restored;
}

function restoreCompact(value: Uint8Array, maxBytes: number): Restored | Failure {
  const length = declaredLength(value) ?? 0;
  if (length > maxBytes)
    return failure('too-large', `the body is declared to be ${length} bytes long, the limit is ${maxBytes}`);
  const formatAt = varintLength(length) + 1;
  if (value[formatAt] !== FORMAT)
    return failure('corrupt-compact', `the compact body has format ${value[formatAt]}, this version reads ${FORMAT}`);
  try {
    const result = inflateZstd(value.subarray(formatAt + 1), maxPackedBytes(length), (packed) =>
      restore(packed, length),
    );
    return result.ok ? result.value : failure('corrupt-compact', result.message);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return failure('no-memory', `cannot allocate memory for the request: ${error.message}`);
  }
}
