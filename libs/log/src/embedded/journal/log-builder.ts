import { join } from 'node:path';

import { partitionKey } from '../../assignment.ts';
import type { LogRecord } from '../../record.ts';
import type { Checkpoint, Commit, Row } from '../files/commit.ts';
import { newSegmentName, removeSegment, syncFolder, writeWhole } from '../files/folder.ts';
import { type EncodedRecord, encodeRecord } from '../files/frame-body.ts';
import { encodeFrame } from '../files/frame.ts';
import { createHead } from '../files/head.ts';
import { PackWriter } from '../files/pack-writer.ts';

/** Small enough that a small volume has room to clean one. */
const SEGMENT_BYTES = 16 * 1_048_576;
const SEGMENT_RECORDS = 30_000;

/** Writes a new log into a folder that has none. Nothing counts until `finish` resolves. */
export class LogBuilder {
  records = 0;
  readonly #path: string;
  readonly #segmentBytes: number;
  readonly #segments = new Map<string, number>();
  #writer: PackWriter | undefined;

  constructor(path: string, segmentBytes = SEGMENT_BYTES) {
    this.#path = path;
    this.#segmentBytes = segmentBytes;
  }

  /** The size of the segments so far. */
  get bytes(): number {
    return [...this.#segments.values()].reduce((sum, bytes) => sum + bytes, this.#writer?.bytes ?? 0);
  }

  /** Within a partition, offsets must ascend. */
  add(topic: string, partition: number, record: LogRecord, isCompacted: boolean): Promise<void> {
    const encoded = encodeRecord(partitionKey({ topic, partition }), record, isCompacted);
    return this.addEncoded(encoded, record.offset, record.timestampMs);
  }

  async addEncoded(record: EncodedRecord, offset: number, timeMs: number): Promise<void> {
    const writer = (this.#writer ??= new PackWriter(this.#path, this.#segments.size + 1));
    await writer.add(record, offset, timeMs);
    this.records += 1;
    if (writer.bytes >= this.#segmentBytes || writer.records >= SEGMENT_RECORDS) await this.#endSegment();
  }

  async finish({ rows, ends }: Checkpoint): Promise<void> {
    await this.#endSegment();
    const listed = [...this.#segments].map(([name, bytes]): Row => ['segments', name, { bytes }]);
    const file = newSegmentName(this.#segments.size + 1, 'log');
    const commit: Commit = { checkpoint: { rows: [...rows, ...listed], ends } };
    const { buffers } = encodeFrame({ file, position: 0, sequence: 1 }, commit);
    createHead(this.#path, 0);
    await writeWhole(join(this.#path, file), Buffer.concat(buffers), { isDurable: true });
    await syncFolder(this.#path);
    createHead(this.#path, 1);
  }

  /** Removes what was written. */
  async discard(): Promise<void> {
    await this.#writer?.discard();
    for (const name of this.#segments.keys()) removeSegment(this.#path, name);
  }

  async #endSegment(): Promise<void> {
    if (this.#writer === undefined) return;
    await this.#writer.finish();
    this.#segments.set(this.#writer.segment.name, this.#writer.segment.fileBytes);
    this.#writer = undefined;
  }
}
