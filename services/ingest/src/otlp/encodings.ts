// The values of `compression` in the Collector's exporter, which it sends as the Content-Encoding.
import { gunzipSync, inflateSync } from 'node:zlib';

import { decompressBlockOrStream } from '@tandem/remote-write';
import { decompressLz4 } from '@tandem/runtime/lz4';
import { decompressZstd } from '@tandem/runtime/zstd';

import { RefusedRequest, SMALLER_BATCHES } from './messages.ts';

/** Stops at `maxBytes`, and then returns `undefined` or throws as zlib does. It throws for a damaged body. */
type Inflate = (body: Buffer, maxBytes: number) => Buffer | undefined;

const CHUNK_BYTES = 65_536;

const zlib: Inflate = (body, maxOutputLength) => inflateSync(body, { maxOutputLength, chunkSize: CHUNK_BYTES });

/** Older Collectors send the stream format as `snappy` too, so the bytes decide. */
const snappy: Inflate = (body, maxBytes) => {
  const result = decompressBlockOrStream(body, maxBytes);
  if (result.ok) return Buffer.from(result.data.buffer, result.data.byteOffset, result.data.length);
  if (result.problem.code === 'too-large') return undefined;
  throw new Error(result.problem.message);
};

const zstd: Inflate = (body, maxBytes) => {
  const result = decompressZstd(body, maxBytes);
  if (result.ok) return result.value;
  if (result.reason === 'too-large') return undefined;
  throw new Error(result.message);
};

const INFLATERS: Readonly<Record<string, Inflate>> = {
  gzip: (body, maxOutputLength) => gunzipSync(body, { maxOutputLength, chunkSize: CHUNK_BYTES }),
  zstd,
  zlib,
  deflate: zlib,
  snappy,
  'x-snappy-framed': snappy,
  lz4: decompressLz4,
  identity: (body, maxBytes) => (body.length > maxBytes ? undefined : body),
};

export const ENCODINGS: readonly string[] = Object.keys(INFLATERS);

/**
 * @param encoding one of {@link ENCODINGS}
 * @throws {RefusedRequest} if the body holds more than `maxBytes`, or another error if it is damaged
 */
export function inflateBody(encoding: string, body: Buffer, maxBytes: number): Buffer {
  try {
    const plain = INFLATERS[encoding]?.(body, maxBytes);
    if (plain !== undefined) return plain;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_BUFFER_TOO_LARGE') throw error;
  }
  const message = `the request holds more than ${maxBytes} bytes (ingest.max_decoded_size): ${SMALLER_BATCHES}`;
  throw new RefusedRequest(413, 'too-large', message);
}
