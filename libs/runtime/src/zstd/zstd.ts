import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';

export type ZstdResult =
  | { readonly ok: true; readonly value: Buffer }
  | { readonly ok: false; readonly reason: 'too-large' | 'corrupt'; readonly message: string };

const MAX_OUTPUT_BYTES = 1 << 30;
/** The size that a frame states is not trusted beyond this. */
const MAX_CHUNK_BYTES = 8 << 20;
const FASTEST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };

/** Compresses to one frame that states its content size. */
export function compressZstd(data: Uint8Array): Buffer {
  return zstdCompressSync(data, FASTEST);
}

/**
 * Decompresses one or more frames, with or without a content size. It stops soon after `maxBytes`.
 *
 * @throws {RangeError} if there is no memory
 */
export function decompressZstd(frames: Uint8Array, maxBytes: number): ZstdResult {
  const limit = Math.min(maxBytes, MAX_OUTPUT_BYTES);
  // Output that fits into one chunk is not copied, which more than halves the time for a large frame.
  const chunkSize = Math.max(constants.Z_DEFAULT_CHUNK, Math.min(statedSize(frames), limit, MAX_CHUNK_BYTES) + 1);
  try {
    // Node refuses a `maxOutputLength` of 0.
    const value = zstdDecompressSync(frames, { chunkSize, maxOutputLength: limit + 1, rejectGarbageAfterEnd: true });
    if (value.length <= limit) return { ok: true, value };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === undefined || code === 'ERR_MEMORY_ALLOCATION_FAILED') throw error;
    if (code !== 'ERR_BUFFER_TOO_LARGE') {
      return { ok: false, reason: 'corrupt', message: `cannot decode zstd: ${message}` };
    }
  }
  return { ok: false, reason: 'too-large', message: `cannot decode zstd: it holds more than ${limit} bytes` };
}

/** Returns the content size in the header of the first frame (RFC 8878, 3.1.1.1), or 0 if that is absent or tiny. */
function statedSize(frames: Uint8Array): number {
  const descriptor = frames[4] ?? 0;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const hasDictionary = (descriptor & 0x03) !== 0;
  const at = isSingleSegment ? 5 : 6;
  const sizeFlag = descriptor >> 6;
  if (sizeFlag === 0 || hasDictionary || frames.length < at + 4) return 0;
  const view = new DataView(frames.buffer, frames.byteOffset + at, 4);
  return sizeFlag === 1 ? view.getUint16(0, true) + 256 : view.getUint32(0, true);
}
