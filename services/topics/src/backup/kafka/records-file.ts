// A file holds the records of one partition. It is a series of frames, each with its length and one batch of records.
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';

import type { LogRecord, RecordHeaders } from '@tandem/log';
import { giveToFolderOwner } from '@tandem/log/embedded';

/** What a file holds. */
export interface RecordsFile {
  readonly records: number;
  readonly bytes: number;
  readonly sha256: string;
}

const LENGTH_BYTES = 4;
/** A record begins with its offset and its time, and then has its key, value and headers, each after its length. */
const NUMBERS_BYTES = 16;
const NULL_LENGTH = -1;

/** Writes a new private file, and syncs it. */
export async function writeRecords(path: string, batches: AsyncIterable<readonly LogRecord[]>): Promise<RecordsFile> {
  await using file = await open(path, 'wx', 0o600);
  giveToFolderOwner(path);
  const hash = createHash('sha256');
  let records = 0;
  let bytes = 0;
  for await (const batch of batches) {
    const frame = Buffer.concat(withLength(Buffer.concat(batch.flatMap(encodeRecord))));
    await file.writeFile(frame);
    hash.update(frame);
    records += batch.length;
    bytes += frame.length;
  }
  await file.sync();
  return { records, bytes, sha256: hash.digest('hex') };
}

/** Reads a file whose checksum the caller has checked. */
export async function* readRecords(path: string): AsyncGenerator<readonly LogRecord[], void, void> {
  await using file = await open(path);
  const { size } = await file.stat();
  const read = async (position: number, length: number): Promise<Buffer> => {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
    if (bytesRead < length) throw new Error(`cannot read "${path}": it ends at byte ${position + bytesRead}`);
    return buffer;
  };
  for (let position = 0; position < size;) {
    const length = (await read(position, LENGTH_BYTES)).readInt32BE();
    yield decodeRecords(await read(position + LENGTH_BYTES, length));
    position += LENGTH_BYTES + length;
  }
}

function encodeRecord({ offset, timestampMs, key, value, headers }: LogRecord): readonly Uint8Array[] {
  const numbers = Buffer.allocUnsafe(NUMBERS_BYTES);
  numbers.writeDoubleBE(offset, 0);
  numbers.writeDoubleBE(timestampMs, 8);
  return [numbers, ...withLength(key), ...withLength(value), ...withLength(Buffer.from(JSON.stringify(headers)))];
}

function withLength(bytes: Uint8Array | null): readonly Uint8Array[] {
  const length = Buffer.allocUnsafe(LENGTH_BYTES);
  length.writeInt32BE(bytes?.length ?? NULL_LENGTH);
  return bytes === null ? [length] : [length, bytes];
}

function decodeRecords(frame: Buffer): readonly LogRecord[] {
  const records: LogRecord[] = [];
  let at = 0;
  const field = (): Buffer | null => {
    const length = frame.readInt32BE(at);
    at += LENGTH_BYTES + Math.max(0, length);
    return length === NULL_LENGTH ? null : frame.subarray(at - length, at);
  };
  while (at < frame.length) {
    const offset = frame.readDoubleBE(at);
    const timestampMs = frame.readDoubleBE(at + 8);
    at += NUMBERS_BYTES;
    const key = field();
    const value = field();
    records.push({ offset, timestampMs, key, value, headers: JSON.parse(String(field())) as RecordHeaders });
  }
  return records;
}
