import { closeSync, constants, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { crc32c } from '@tandem/runtime/crc32c';

import { LogError } from '../../log-error.ts';
import type { Damage } from './damage.ts';
import { giveToFolderOwner, HEAD_FILE, segmentOf } from './folder.ts';
import { readAt, ReadFailed } from './reads.ts';

/** The version of the storage format. Format 1 was LMDB. */
const FORMAT = 2;

// The file, with little-endian numbers: u32 CRC-32C of the rest, u16 format, u48 sequence number. The name of
// that commit's segment may follow, padded with blanks. It is only a hint, and has no checksum.
const FORMAT_AT = 4;
const SEQUENCE_AT = 6;
const HEAD_BYTES = 12;
const NAME_BYTES = 32;

/**
 * Returns the number of a commit that is known to have reached the disk. It tells a journal that was cut short from one
 * whose last write never ended.
 *
 * @returns `undefined` if the file is missing or damaged
 * @throws {LogError} `misconfigured` if the folder has a newer format
 */
export function readHead(path: string): number | undefined {
  // A read can overlap another process's write.
  const head = readChecked(path) ?? readChecked(path) ?? readChecked(path);
  if (head === undefined) return undefined;
  const format = head.readUInt16LE(FORMAT_AT);
  if (format <= FORMAT) return head.readUIntLE(SEQUENCE_AT, HEAD_BYTES - SEQUENCE_AT);
  const message = `cannot open the log: its directory has format ${format}, but this version supports only up to ${FORMAT}; upgrade Tandem`;
  throw new LogError('misconfigured', message);
}

/** Returns the name of a segment that has taken a commit lately, if the file tells. */
export function recentSegment(path: string): string | undefined {
  return segmentOf(readChecked(path)?.toString('latin1', HEAD_BYTES).trimEnd() ?? '');
}

function readChecked(path: string): Buffer | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(join(path, HEAD_FILE), 'r');
    const bytes = Buffer.alloc(HEAD_BYTES + NAME_BYTES);
    const head = bytes.subarray(0, readAt(fd, bytes, 0));
    return head.readUInt32LE(0) === crc32c(head.subarray(FORMAT_AT, HEAD_BYTES)) && head.length >= HEAD_BYTES
      ? head
      : undefined;
  } catch (error) {
    if (error instanceof ReadFailed) throw error;
    return undefined;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/** Writes the file durably. A new log does so before its first commit, so that a missing one is always damage. */
export function createHead(path: string, sequence: number): void {
  const head = new HeadWriter(path);
  head.write(sequence);
  head.close({ isDurable: true });
}

export function lostHead(path: string): Damage {
  const description = 'the file is missing or damaged, so the newest commits may be lost too';
  return { file: join(path, HEAD_FILE), fromByte: 0, toByte: HEAD_BYTES, description };
}

/** Notes each durable commit. The file is not synced for that, so it may lag behind the journal, but never leads it. */
export class HeadWriter {
  readonly #file: string;
  readonly #head = Buffer.alloc(HEAD_BYTES + NAME_BYTES);
  #fd: number | undefined;

  constructor(path: string) {
    this.#file = join(path, HEAD_FILE);
  }

  write(sequence: number, segment = ''): void {
    this.#head.writeUInt16LE(FORMAT, FORMAT_AT);
    this.#head.writeUIntLE(sequence, SEQUENCE_AT, HEAD_BYTES - SEQUENCE_AT);
    this.#head.writeUInt32LE(crc32c(this.#head.subarray(FORMAT_AT, HEAD_BYTES)), 0);
    this.#head.write(segment.padEnd(NAME_BYTES), HEAD_BYTES, 'latin1');
    try {
      if (this.#fd === undefined) {
        this.#fd = openSync(this.#file, constants.O_WRONLY | constants.O_CREAT);
        giveToFolderOwner(this.#file);
      }
      writeSync(this.#fd, this.#head, 0, this.#head.length, 0);
    } catch {
      // The first write can fail on a full disk. The commit stands, and other processes find it by polling.
    }
  }

  close({ isDurable } = { isDurable: false }): void {
    if (this.#fd === undefined) return;
    if (isDurable) fdatasyncSync(this.#fd);
    closeSync(this.#fd);
  }
}
