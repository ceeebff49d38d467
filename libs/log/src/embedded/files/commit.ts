import type { Frame, FrameReader } from './frame.ts';

/** A change to a row of JSON. `null` deletes the row. */
export type Row = readonly [table: string, key: string, value: unknown];

/**
 * Describes a record of a frame's body. `partition` is `topic/number`. A record of a compacted topic has a `key`, and
 * `isTombstone` is 1 if it has no value.
 */
export type StoredEntry = readonly [
  partition: string,
  offset: number,
  timeMs: number,
  position: number,
  length: number,
  crc: number,
  key?: string,
  isTombstone?: 1,
];

/** All that is needed to go on without the earlier commits. */
export interface Checkpoint {
  readonly rows: readonly Row[];
  readonly ends: readonly (readonly [partition: string, end: number, lastMs: number])[];
}

/** The JSON of a frame in a segment. */
export interface Commit {
  /** The state before this commit. Each segment of the journal begins with one. */
  readonly checkpoint?: Checkpoint | undefined;
  readonly rows?: readonly Row[] | undefined;
  readonly entries?: readonly StoredEntry[] | undefined;
  /** Ends the segment, and names the one in which the journal goes on. In a packed segment it is empty. */
  readonly next?: string | undefined;
}

/** Reads commits up to the end of the segment. */
export function readCommits(reader: FrameReader<Commit>): Frame<Commit>[] {
  const frames: Frame<Commit>[] = [];
  for (let frame; frames.at(-1)?.content.next === undefined && (frame = reader.next()) !== undefined;) {
    // A commit that a power loss left incomplete is replaced by the next one, which takes its number.
    while ((frames.at(-1)?.sequence ?? -1) >= frame.sequence) frames.pop();
    frames.push(frame);
  }
  return frames;
}
