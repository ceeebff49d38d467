import { closeSync, constants, fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { crc32c } from '@node-rs/crc32';

import { LogError } from '../../log-error.ts';
import type { Damage } from './damage.ts';
import { giveToFolderOwner } from './folder.ts';

/** The version of the storage format. Format 1 was LMDB. */
const FORMAT = 2;
export const HEAD_FILE = 'head';

// The file, with little-endian numbers: u32 CRC-32C of the rest, u16 format, u48 sequence number.
const FORMAT_AT = 4;
const SEQUENCE_AT = 6;
const HEAD_BYTES = 12;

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

function readChecked(path: string): Buffer | undefined {
  try {
    const head = readFileSync(join(path, HEAD_FILE));
    return head.readUInt32LE(0) === crc32c(head.subarray(FORMAT_AT, HEAD_BYTES)) && head.length >= HEAD_BYTES
      ? head
      : undefined;
  } catch {
    return undefined;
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
      if (this.#fd === undefined) {
        this.#fd = openSync(this.#file, constants.O_WRONLY | constants.O_CREAT);
        giveToFolderOwner(this.#file);
      }
      writeSync(this.#fd, this.#head, 0, HEAD_BYTES, 0);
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
