// Snappy's stream format: https://github.com/google/snappy/blob/main/framing_format.txt
import { failure, type Failure } from '../problem.ts';
import { LONG_LITERAL } from './literal-block.ts';
import { blockOf, declaredLength, decompress, type DecompressResult, isStream } from './snappy.ts';

const CHUNK = { compressed: 0, stored: 1, firstSkippable: 0x80 } as const;
const HEADER_BYTES = 4;
const CHECKSUM_BYTES = 4;

/** Decompresses either format of snappy, after checking the declared length. A stream's checksums are passed over. */
export function decompressBlockOrStream(body: Buffer, maxBytes: number): DecompressResult {
  if (!isStream(body)) return decompress(body, maxBytes);
  const joined = joinChunks(body, maxBytes);
  return joined.ok ? decompress(joined.block, maxBytes) : joined;
}

/** Makes one block of a stream, because a call of the decoder for each of millions of chunks would take seconds. */
function joinChunks(stream: Buffer, maxBytes: number): { readonly ok: true; readonly block: Uint8Array } | Failure {
  // A literal's tag is shorter than the header and the checksum that it replaces.
  const elements = Buffer.allocUnsafe(stream.length);
  let written = 0;
  let length = 0;
  for (let at = 0, end = 0; at < stream.length; at = end) {
    if (at + HEADER_BYTES > stream.length) return damagedAt(at);
    const type = stream.readUInt8(at);
    end = at + HEADER_BYTES + stream.readUIntLE(at + 1, 3);
    if (end > stream.length) return damagedAt(at);
    if (type >= CHUNK.firstSkippable) continue;
    let from = at + HEADER_BYTES + CHECKSUM_BYTES;
    if (type > CHUNK.stored || from > end) return damagedAt(at);
    const held = type === CHUNK.stored ? end - from : declaredLength(stream.subarray(from, end));
    if (held === undefined) return damagedAt(at);
    if (held === 0) continue;
    length += held;
    if (length > maxBytes) return failure('too-large', `the body holds more than ${maxBytes} bytes`);
    if (type === CHUNK.compressed) while (stream.readUInt8(from++) >= 0x80);
    else written = elements.writeUInt32LE(held - 1, elements.writeUInt8(LONG_LITERAL, written));
    written += stream.copy(elements, written, from, end);
  }
  return { ok: true, block: blockOf(elements.subarray(0, written), length) };
}

function damagedAt(offset: number): Failure {
  return failure('corrupt-snappy', `cannot decode snappy: the chunk at byte ${offset} is damaged`);
}
