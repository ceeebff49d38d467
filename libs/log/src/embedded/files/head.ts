import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { crc32c } from '@node-rs/crc32';

import { LogError } from '../../log-error.ts';

/** The version of the storage format. Format 1 was LMDB. */
const FORMAT = 2;
export const HEAD_FILE = 'head';

// The file, with little-endian numbers: u32 CRC-32C of the rest, u16 format, u48 sequence number.
const FORMAT_AT = 4;
const SEQUENCE_AT = 6;
const HEAD_BYTES = 12;

/**
 * Returns the number of a commit that is known to have reached the disk, or 0. It tells a journal that was cut short
 * from one whose last write never ended.
 *
 * @throws {LogError} `misconfigured` if the folder has a newer format
 */
export function readHead(path: string): number {
  let head: Buffer;
  try {
    head = readFileSync(join(path, HEAD_FILE));
  } catch {
    return 0;
  }
  if (head.length < HEAD_BYTES || head.readUInt32LE(0) !== crc32c(head.subarray(FORMAT_AT, HEAD_BYTES))) return 0;
  const format = head.readUInt16LE(FORMAT_AT);
  if (format <= FORMAT) return head.readUIntLE(SEQUENCE_AT, HEAD_BYTES - SEQUENCE_AT);
  const message = `cannot open the log: its directory has format ${format}, but this version supports only up to ${FORMAT}; upgrade Tandem`;
  throw new LogError('misconfigured', message);
}

/** Notes each durable commit. The file is never synced, so it may lag behind the journal, but never leads it. */
export class HeadWriter {
  readonly #file: string;
  readonly #head = Buffer.alloc(HEAD_BYTES);
  #fd: number | undefined;

  constructor(path: string) {
    this.#file = join(path, HEAD_FILE);
  }

  write(sequence: number): void {
    this.#head.writeUInt16LE(FORMAT, FORMAT_AT);
    this.#head.writeUIntLE(sequence, SEQUENCE_AT, HEAD_BYTES - SEQUENCE_AT);
    this.#head.writeUInt32LE(crc32c(this.#head.subarray(FORMAT_AT)), 0);
    try {
      this.#fd ??= openSync(this.#file, constants.O_WRONLY | constants.O_CREAT);
      writeSync(this.#fd, this.#head, 0, HEAD_BYTES, 0);
    } catch {
      // The first write can fail on a full disk. The commit stands, and other processes find it by polling.
    }
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
  }
}
