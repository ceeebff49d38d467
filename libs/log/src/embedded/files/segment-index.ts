import { closeSync, fstatSync, openSync } from 'node:fs';
import { join } from 'node:path';

import { crc32c } from '@tandem/runtime/crc32c';

import type { StoredEntry } from './commit.ts';
import { indexName, isMissing, writeWhole } from './folder.ts';
import { encodeFrame, FrameReader } from './frame.ts';
import { readAt, ReadFailed } from './reads.ts';

/** The records that a segment has of a partition that is not compacted. `to` is exclusive. */
export interface Extent {
  readonly from: number;
  to: number;
  readonly firstMs: number;
  /** The latest append time of any of them. */
  lastMs: number;
  /** The clock was set back between two of them. */
  isUnordered?: true;
  bytes: number;
}

/** The part of an index that every process keeps in memory. */
interface Summary {
  readonly extents: readonly (readonly [partition: string, extent: Extent])[];
  /** The records of compacted partitions that had no newer one when the index was written. */
  readonly keyed: readonly StoredEntry[];
  /** The number of all records in the file, by compacted partition. */
  readonly keyedCounts: readonly (readonly [partition: string, count: number])[];
  readonly recordBytes: number;
}

/** The JSON of an index. Its body has the entries of each extent as JSON, so that a reader parses only its own. */
interface StoredIndex extends Summary {
  readonly lists: readonly (readonly [partition: string, position: number, length: number, crc: number])[];
}

export interface Index extends Summary {
  readonly fileBytes: number;
  /** Where the entries of each extent lie in the file. */
  readonly lists: ReadonlyMap<string, ListPlace>;
}

interface ListPlace {
  readonly position: number;
  readonly length: number;
  readonly crc: number;
}

/** Returns `undefined` if the index is missing or damaged. Its segment has all that is needed to make it again. */
export function readIndex(path: string, segment: string): Index | undefined {
  return withIndex(path, segment, (fd) => {
    const { size } = fstatSync(fd);
    const frame = new FrameReader<StoredIndex>(fd, indexName(segment), { from: 0, size }).next();
    if (frame === undefined) return undefined;
    const lists = frame.content.lists.map(
      ([partition, at, length, crc]) => [partition, { position: frame.bodyAt + at, length, crc }] as const,
    );
    return { ...frame.content, fileBytes: size, lists: new Map(lists) };
  });
}

/** Returns `undefined` if the index is missing or damaged. */
export function readList(path: string, segment: string, place: ListPlace | undefined): StoredEntry[] | undefined {
  const json = place && withIndex(path, segment, (fd) => readChecked(fd, place));
  return json && (JSON.parse(json.toString()) as StoredEntry[]);
}

export function isIntact(path: string, segment: string, { lists }: Index): boolean {
  return withIndex(path, segment, (fd) => [...lists.values()].every((place) => readChecked(fd, place))) ?? false;
}

/** Returns the size of the file. */
export async function writeIndex(
  path: string,
  segment: string,
  summary: Summary,
  entries: ReadonlyMap<string, readonly StoredEntry[]>,
): Promise<number> {
  const file = indexName(segment);
  const body: Buffer[] = [];
  let bodyBytes = 0;
  const lists = [...entries].map(([partition, list]) => {
    const json = Buffer.from(JSON.stringify(list));
    body.push(json);
    bodyBytes += json.length;
    return [partition, bodyBytes - json.length, json.length, crc32c(json)] as const;
  });
  const { frame, buffers } = encodeFrame<StoredIndex>({ file, position: 0, sequence: 1 }, { ...summary, lists }, body);
  await writeWhole(join(path, file), Buffer.concat(buffers));
  return frame.end;
}

function readChecked(fd: number, { position, length, crc }: ListPlace): Buffer | undefined {
  const bytes = Buffer.allocUnsafe(length);
  return readAt(fd, bytes, position) === length && crc32c(bytes) === crc ? bytes : undefined;
}

function withIndex<T>(path: string, segment: string, read: (fd: number) => T): T | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(join(path, indexName(segment)), 'r');
    return read(fd);
  } catch (error) {
    if (isMissing(error) || error instanceof ReadFailed) return undefined;
    throw error;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
