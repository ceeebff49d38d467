import { randomBytes } from 'node:crypto';
import { statSync, truncateSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';

import { giveToFolderOwner } from '../files/folder.ts';

const MIN_BYTES = 262_144;
const MAX_BYTES = 64 * 1_048_576;
/** Less than this is given back at once. */
const LAST_BYTES = 16_384;

/**
 * A file that only takes space. Freeing records needs commits and copies, so when others fill the disk, the log gives
 * this space back to be able to write at all.
 */
export class Reserve {
  readonly #file: string;

  constructor(path: string) {
    this.#file = join(path, 'reserve');
  }

  get bytes(): number {
    return statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** Grows the file with the log, as long as the disk has plenty of room. */
  async fill(logBytes: number, freeBytes: number): Promise<void> {
    const wanted = Math.min(Math.max(logBytes / 32, MIN_BYTES), MAX_BYTES, freeBytes / 4);
    while (this.bytes + MIN_BYTES <= wanted) {
      // A file system that compresses would store zeros in no space.
      await appendFile(this.#file, randomBytes(MIN_BYTES));
      giveToFolderOwner(this.#file);
    }
  }

  /** Gives back half, because whoever fills the disk may take it. Returns whether there was any. */
  release(): boolean {
    try {
      const { bytes } = this;
      if (bytes > 0) truncateSync(this.#file, bytes > LAST_BYTES ? Math.floor(bytes / 2) : 0);
      return bytes > 0;
    } catch {
      return false;
    }
  }
}
