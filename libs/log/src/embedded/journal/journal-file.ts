import {
  closeSync,
  constants,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  openSync,
  readSync,
  writeSync,
  writevSync,
} from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { crc32c } from '@tandem/runtime/crc32c';

import { type Commit, readCommits } from '../files/commit.ts';
import { giveToFolderOwner, isMissing } from '../files/folder.ts';
import { type Frame, FrameReader } from '../files/frame.ts';
import { readAt } from '../files/reads.ts';

/** Node splits a write of more buffers than the system takes, and another process could write in between. */
const MAX_BUFFERS = 512;
const READ_ONLY_CODES: ReadonlySet<unknown> = new Set(['EROFS', 'EACCES']);

const sync = promisify(fdatasync);

/** A reader cannot create a segment that is missing, so it takes an `absent` one for empty until a writer does. */
type Mode = 'append' | 'create' | 'read' | 'absent';

/** An open segment of the journal, to which any process may append. */
export class JournalFile {
  readonly name: string;
  readonly path: string;
  /** The size when it was last read or written. */
  size = 0;
  /** The position after the last whole frame. */
  position = 0;
  readonly #fd: number;
  readonly #mode: Mode;
  /** Why the file could be opened only for reading. */
  readonly #refusal: Error | undefined;
  /** The size before the last sync that succeeded. */
  #syncedBytes = 0;
  #syncFailure: Error | undefined;

  constructor(folder: string, name: string, mode: Mode) {
    const create = mode === 'create';
    this.#mode = mode;
    this.name = name;
    this.path = join(folder, name);
    if (this.#isReadOnly) {
      this.#fd = openSync(mode === 'absent' ? devNull : this.path, 'r');
      return;
    }
    try {
      this.#fd = openSync(this.path, constants.O_RDWR | constants.O_APPEND | (create ? constants.O_CREAT : 0));
    } catch (error) {
      if (create || !READ_ONLY_CODES.has((error as NodeJS.ErrnoException).code)) throw error;
      this.#fd = openSync(this.path, 'r');
      this.#refusal = error as Error;
    }
    if (create) giveToFolderOwner(this.path);
  }

  get #isReadOnly(): boolean {
    return this.#mode === 'read' || this.#mode === 'absent';
  }

  /** Returns the commits since the last call, or `undefined` if somebody has removed the file or cut it short. */
  read(): Frame<Commit>[] | undefined {
    if (this.#mode === 'absent') return existsSync(this.path) ? undefined : [];
    const { size, nlink } = fstatSync(this.#fd);
    if (size < this.size || nlink === 0) return undefined;
    this.size = size;
    if (size === this.position) return [];
    const reader = new FrameReader<Commit>(this.#fd, this.name, { from: this.position, size });
    const frames = readCommits(reader);
    this.position = reader.position;
    return frames;
  }

  /**
   * Appends a frame that was made for the position `size`. The system puts each write at the end of the file, whole,
   * so the frame is valid exactly if nobody has written since the last `read`.
   *
   * @returns whether it is certain that the frame is valid; otherwise `read` will tell
   */
  append({ position, end }: Frame<Commit>, buffers: readonly Uint8Array[]): boolean {
    if (this.#refusal !== undefined) throw this.#refusal;
    const written = writevSync(this.#fd, buffers.length > MAX_BUFFERS ? [Buffer.concat(buffers)] : buffers);
    if (written < end - position) {
      // Only the next write tells why. Its bytes are no part of the frame, which therefore stays incomplete.
      const rest = Buffer.alloc(end - position - written);
      for (let at = 0; at < rest.length;) at += writeSync(this.#fd, rest, at);
      return false;
    }
    if (fstatSync(this.#fd).size !== end) return false;
    this.size = end;
    this.position = end;
    return true;
  }

  /** Whether all records of a commit have their checksums. */
  isIntact({ bodyAt, content }: Frame<Commit>): boolean {
    return (content.entries ?? []).every(([, , , position, length, crc]) => {
      const stored = Buffer.allocUnsafe(length);
      return readAt(this.#fd, stored, bodyAt + position) === length && crc32c(stored) === crc;
    });
  }

  async sync(): Promise<void> {
    if (this.#mode === 'absent') return;
    const { size } = this;
    this.#makeUpForFailure();
    await sync(this.#fd).catch((error: unknown) => this.#fail(error));
    this.#syncedBytes = size;
  }

  syncNow(): void {
    if (this.#mode === 'absent') return;
    this.#makeUpForFailure();
    try {
      fdatasyncSync(this.#fd);
    } catch (error) {
      this.#fail(error);
    }
  }

  close(): void {
    closeSync(this.#fd);
  }

  #fail(error: unknown): never {
    this.#syncFailure = error as Error;
    throw error;
  }

  /**
   * Linux reports a failed sync once, and then takes the pages for written, so the next sync would succeed without
   * them. Writing the same bytes again has it try once more. That needs a descriptor that does not append.
   */
  #makeUpForFailure(): void {
    if (this.#syncFailure === undefined || this.#isReadOnly) return;
    let fd: number | undefined;
    try {
      fd = openSync(this.path, 'r+');
      const bytes = Buffer.allocUnsafe(Math.max(0, fstatSync(fd).size - this.#syncedBytes));
      const length = readSync(fd, bytes, 0, bytes.length, this.#syncedBytes);
      if (writeSync(fd, bytes, 0, length, this.#syncedBytes) < bytes.length) throw this.#syncFailure;
    } catch (error) {
      if (!isMissing(error)) throw this.#syncFailure;
    } finally {
      if (fd !== undefined) closeSync(fd);
    }
    this.#syncFailure = undefined;
  }
}
