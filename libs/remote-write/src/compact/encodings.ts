// The one way to the request in a record's value, whichever encoding it has.
import { decompressZstd } from '@tandem/runtime/zstd';

import { type Failure, failure } from '../problem.ts';
import { COMPACT_CONTENT_ENCODING } from '../protocol.ts';
import * as snappy from '../snappy/snappy.ts';
import { inflateCompact, isCompact, toCompact } from './compact.ts';

/** Remote write itself only knows `snappy`, so a `compact` value travels only under a Content-Encoding that says so. */
export type Encoding = 'snappy' | 'compact';

export function encodingOf(value: Uint8Array): Encoding {
  return isCompact(value) ? 'compact' : 'snappy';
}

/**
 * Compresses a request for the log. One that is too large for `compact` gets `snappy`. The caller owns the result.
 *
 * @throws {NoMemoryError}
 */
export function compressAs(encoding: Encoding, data: Uint8Array): Uint8Array {
  return (encoding === 'compact' ? toCompact(data) : undefined) ?? snappy.compress(data);
}

/**
 * Decompresses a value into reused memory. The declared length is checked against `maxBytes` first.
 *
 * @param use may modify the bytes. They are only valid during the call, so it must be synchronous and copy anything it
 * keeps.
 */
export function inflate<T>(value: Uint8Array, maxBytes: number, use: (data: Uint8Array) => T): snappy.InflateResult<T> {
  return isCompact(value) ? inflateCompact(value, maxBytes, use) : snappy.inflate(value, maxBytes, use);
}

/** Like {@link inflate}, but the caller owns the result. */
export function decompress(value: Uint8Array, maxBytes: number): snappy.DecompressResult {
  if (!isCompact(value)) return snappy.decompress(value, maxBytes);
  const copied = inflateCompact(value, maxBytes, (data) => Buffer.from(data));
  return copied.ok ? { ok: true, data: copied.value } : copied;
}

/** Returns a value as a body that can be sent. A snappy block is returned as it is, unread. */
export function toSnappy(
  value: Uint8Array,
  maxBytes: number,
): { readonly ok: true; readonly value: Uint8Array } | Failure {
  return isCompact(value) ? inflateCompact(value, maxBytes, snappy.compress) : { ok: true, value };
}

/** No snappy block starts like this, because its first element would be a copy. */
const ZSTD_MAGIC = [0x28, 0xb5, 0x2f, 0xfd];

/**
 * Returns a sender's body as a snappy block. Between snappy and zstd the bytes decide and not the header, because
 * vmagent's queue on disk may hold blocks of both kinds.
 */
export function receiveBody(
  body: Uint8Array,
  maxBytes: number,
  contentEncoding?: string,
): { readonly ok: true; readonly value: Uint8Array } | Failure {
  if (contentEncoding?.trim().toLowerCase() === COMPACT_CONTENT_ENCODING) return toSnappy(body, maxBytes);
  if (!ZSTD_MAGIC.every((byte, at) => body[at] === byte)) return { ok: true, value: body };
  const plain = decompressZstd(body, maxBytes);
  if (!plain.ok) return failure(plain.reason === 'too-large' ? 'too-large' : 'corrupt-zstd', plain.message);
  return { ok: true, value: snappy.compress(plain.value) };
}
