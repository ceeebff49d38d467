import { closeSync, fstatSync, openSync } from 'node:fs';
import { join } from 'node:path';

import type { StoredEntry } from './commit.ts';
import { indexName, isMissing, writeWhole } from './folder.ts';
import { encodeFrame, FrameReader } from './frame.ts';

/** The records that a segment has of a partition that is not compacted. `to` is exclusive. */
export interface Extent {
  readonly from: number;
  to: number;
  readonly firstMs: number;
  lastMs: number;
  bytes: number;
}

/** The first frame of an index, which every process keeps in memory. The second lists the records of the extents. */
export interface Summary {
  readonly extents: readonly (readonly [partition: string, extent: Extent])[];
  /** The records of compacted partitions that had no newer one when the index was written. */
  readonly keyed: readonly StoredEntry[];
  /** The number of all records in the file, by compacted partition. */
  readonly keyedCounts: readonly (readonly [partition: string, count: number])[];
  readonly recordBytes: number;
}

export interface IndexPart<T> {
  readonly content: T;
  /** The position of the next part. */
  readonly end: number;
  readonly fileBytes: number;
}

/** Returns `undefined` if the index is missing or damaged. Its segment has all that is needed to make it again. */
export function readIndexPart<T>(path: string, segment: string, position: number): IndexPart<T> | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(join(path, indexName(segment)), 'r');
    const { size } = fstatSync(fd);
    const frame = new FrameReader<T>(fd, indexName(segment), { from: position, size }).next();
    const isWanted = frame?.position === position && frame.sequence === (position === 0 ? 1 : 2);
    return isWanted ? { content: frame.content, end: frame.end, fileBytes: size } : undefined;
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/** Returns the size of the file. */
export async function writeIndex(
  path: string,
  segment: string,
  summary: Summary,
  entries: readonly StoredEntry[],
): Promise<number> {
  const file = indexName(segment);
  const first = encodeFrame({ file, position: 0, sequence: 1 }, summary);
  const second = encodeFrame({ file, position: first.frame.end, sequence: 2 }, entries);
  await writeWhole(join(path, file), Buffer.concat([...first.buffers, ...second.buffers]));
  return second.frame.end;
}
