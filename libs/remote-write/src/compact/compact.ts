// This file packs a request into the log's compact encoding, and unpacks it. docs/reference/formats.md has the format.
import type { Label } from '@tandem/prometheus/series';
import { compressZstd, decompressZstd } from '@tandem/runtime/zstd';

import { countPass } from '../passes.ts';
import { failure, type Failure, NoMemoryError } from '../problem.ts';
import { V1 } from '../protobuf/tags.ts';
import { varintLength, writeVarint } from '../protobuf/varint.ts';
import { Writer } from '../protobuf/writer.ts';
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
 * @param omitted a label that the series of a 1.0 request lose. It stays where a sender has encoded it in an unusual way.
 * @throws {NoMemoryError}
 */
export function toCompact(data: Uint8Array, omitted?: Label): Uint8Array | undefined {
  if (data.length > MAX_REQUEST_BYTES) return undefined;
  countPass('compress');
  const field = omitted === undefined ? new Uint8Array() : fieldOf(omitted);
  try {
    return withColumns(data, field, (columns, length) => Buffer.concat([headOf(length), ...toFrames(columns)]));
  } catch (error) {
    throw error instanceof RangeError ? new NoMemoryError(`cannot encode a body: ${error.message}`) : error;
  }
}

function fieldOf({ name, value }: Label): Uint8Array {
  const label = new Writer();
  label.text(V1.label.name, name);
  label.text(V1.label.value, value);
  const field = new Writer();
  field.field(V1.series.label, label.view());
  return field.view();
}

function headOf(length: number): Uint8Array {
  const head = Buffer.alloc(varintLength(length) + 2);
  head.set([MARKER, FORMAT], writeVarint(head, 0, length));
  return head;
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
    const packed = decompressZstd(value.subarray(formatAt + 1), maxPackedBytes(length));
    return packed.ok ? restore(packed.value, length) : failure('corrupt-compact', packed.message);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return failure('no-memory', `cannot allocate memory for the request: ${error.message}`);
  }
}
