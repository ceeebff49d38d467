import { type FileHandle, open } from 'node:fs/promises';

import type { Commit } from './commit.ts';
import { giveToFolderOwner, newSegmentName, removeSegment, syncFolder } from './folder.ts';
import { type EncodedRecord, FrameBody } from './frame-body.ts';
import { encodeFrame } from './frame.ts';
import { type Entry, Segment } from './segment.ts';

/** Frames stay small, because damage to one's JSON loses all its records once the index is gone too. */
const FRAME_BYTES = 1_048_576;
const FRAME_RECORDS = 256;

/** Writes a packed segment and its index. Within a partition, offsets must ascend. */
export class PackWriter {
  readonly segment: Segment;
  records = 0;
  readonly #path: string;
  readonly #keyed: Entry[] = [];
  #file: FileHandle | undefined;
  #body = new FrameBody();
  #sequence = 0;

  /** @param number sorts the segment among the others */
  constructor(path: string, number: number) {
    this.#path = path;
    const folder = { path, has: (): boolean => true, onDamage: (): void => undefined };
    this.segment = new Segment(folder, newSegmentName(number, 'packed'));
  }

  get bytes(): number {
    return this.segment.fileBytes + this.#body.bytes;
  }

  async add(record: EncodedRecord, offset: number, timeMs: number): Promise<void> {
    this.#body.add(record, offset, timeMs);
    this.records += 1;
    if (this.#body.bytes >= FRAME_BYTES || this.#body.entries.length >= FRAME_RECORDS) await this.#flush();
  }

  /** Resolves once the segment is durable. */
  async finish(): Promise<void> {
    await this.#flush('');
    await this.#file?.datasync();
    await this.#file?.close();
    await this.segment.writeIndex(this.#keyed);
    await syncFolder(this.#path);
  }

  async discard(): Promise<void> {
    await this.#file?.close();
    removeSegment(this.#path, this.segment.name);
  }

  async #flush(next?: string): Promise<void> {
    const { segment } = this;
    const { entries, pieces } = this.#body;
    this.#body = new FrameBody();
    const place = { file: segment.name, position: segment.fileBytes, sequence: ++this.#sequence };
    const { frame, buffers } = encodeFrame<Commit>(place, { entries, next }, pieces);
    if (this.#file === undefined) {
      this.#file = await open(segment.file, 'ax');
      giveToFolderOwner(segment.file);
    }
    await this.#file.appendFile(Buffer.concat(buffers));
    segment.fileBytes = frame.end;
    for (const stored of entries) {
      const entry = segment.add(stored, frame.bodyAt);
      if (entry.key !== undefined) this.#keyed.push(entry);
    }
  }
}
